// Requests to the member. Each either returns a complete, successful response or throws a RequestError.

// Longer than the server's own timeouts, whose errors say more.
const TIMEOUT_MS = 20000;
const TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io";

export class RequestError extends Error {
  // `status` is 0 when there was no usable response. `fromApi`: the body was a Status of the Kubernetes API.
  constructor(status, message, fromApi = false) {
    super(message);
    const signedOut = status === 401 || (status === 403 && message.includes('"system:anonymous"'));
    const forbidden = status === 403 && fromApi && !signedOut; // the user is known, and lacks a permission
    Object.assign(this, { status, fromApi, signedOut, forbidden, denied: status === 401 || status === 403 });
  }
}

function errorOf(status, body) {
  try {
    const { kind, message } = JSON.parse(body);
    if (kind === "Status") return new RequestError(status, message, true);
  } catch {
    // Plain text, or a load balancer's error page.
  }
  return new RequestError(status, body.trim().slice(0, 500));
}

async function send(url, options) {
  let response, body;
  try {
    response = await fetch(url, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) });
    body = await response.text();
  } catch (error) {
    throw new RequestError(0, error.name === "TimeoutError" ? "The request timed out." : "The member is unreachable.");
  }
  if (!response.ok) throw errorOf(response.status, body);
  return body;
}

export const post = (path) => send(path, { method: "POST" });

export function getText(path, parameters = {}, accept = "*/*") {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value));
  return send(`${path}?${query}`, { headers: localReads ? { accept, "pintle-outage-view": "true" } : { accept } });
}

export async function getJson(path, parameters, accept = "application/json") {
  const body = await getText(path, parameters, accept);
  try {
    return JSON.parse(body);
  } catch {
    throw new RequestError(0, "The response was incomplete.");
  }
}

// Without a leader a consistent read can only time out, so objects are then read from the member's own copy.
let localReads = false;

export function setLocalReads(enabled) {
  localReads = enabled;
}

export const readsLocally = () => localReads;

export function pathOf(kind, namespace, name) {
  const scope = kind.namespaced && namespace ? `/namespaces/${encodeURIComponent(namespace)}` : "";
  return `${kind.api}${scope}/${kind.plural}${name ? `/${encodeURIComponent(name)}` : ""}`;
}

// A continue token pins its list to the revision of the first page, so a later page would never change on refresh.
// Revision -1 means the latest; the API server issues such tokens itself after a compaction.
function atLatestRevision(token) {
  try {
    const fields = JSON.parse(atob(token.replaceAll("-", "+").replaceAll("_", "/")));
    return btoa(JSON.stringify({ ...fields, rv: -1 })).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  } catch {
    return token; // the server says what is wrong with it
  }
}

async function getTable(path, parameters) {
  const resourceVersion = localReads && !parameters.continue ? "0" : "";
  const table = await getJson(path, { includeObject: "Object", pretty: "false", resourceVersion, ...parameters }, TABLE);
  const rows = (table.rows ?? []).map(({ cells, object }) => ({
    cells: Object.fromEntries(table.columnDefinitions.map(({ name }, i) => [name, cells[i]])),
    object,
  }));
  return { rows, next: table.metadata?.continue, remaining: table.metadata?.remainingItemCount };
}

// One page of {cells, object} rows; the cells are kubectl's, by column name. `next` continues the list. `remaining` is
// undefined on the last page and with a selector.
export function list(kind, { namespace, limit, from, ...parameters }) {
  const token = from && !localReads ? atLatestRevision(from) : from;
  return getTable(pathOf(kind, namespace), { limit, continue: token, ...parameters });
}

// Null: there is no such object. A 404 from something else, such as a load balancer, stays an error.
export async function get(kind, namespace, name) {
  try {
    return (await getTable(pathOf(kind, namespace, name), {})).rows[0];
  } catch (error) {
    if (error.status === 404 && error.fromApi) return null;
    throw error;
  }
}

export const search = (kind, namespace, name) => getJson(`/page/search${pathOf(kind, namespace)}`, { name });
