// What surrounds every view: the cluster's state, alerts, tabs, namespace, search, and signing in and out.
import { list } from "/page/api.js";
import { alertsOf, alertsState, clusterState, memberName } from "/page/cluster_health.js";
import { $, h, render } from "/page/dom.js";
import { clock } from "/page/format.js";
import { LISTED_KINDS, Namespace } from "/page/kinds.js";
import { currentRoute, href, navigate } from "/page/router.js";
import { badge, describeError, inKeyOrder } from "/page/widgets.js";

const MAX_SUGGESTED_NAMESPACES = 500;

function signOutAlerts({ error }) {
  const text = "Your session has not ended yet. This browser keeps trying while the page is open, and when you open it again.";
  return error ? [{ level: "bad", text: `Signing out failed: ${describeError(error)} ${text}` }] : [];
}

// [the badges in the header, alerts]
function statusOf(member, { data: overview, time, error, stale, top }) {
  if (member.signingOut) return [[{ level: "neutral", text: "Signing out…" }], signOutAlerts(member.signingOut)];
  if (member.signedOut) return [[{ level: "neutral", text: "Not signed in" }], []];
  // Most users have no permission for it, which is no fault. The overview mentions it.
  if (error?.forbidden) return [[], []];
  if (error?.denied) return [[], [{ level: "warn", text: `Member status is not available: ${error.message}` }]];
  const since = stale ? `Member status is out of date: last updated at ${clock(time)}. ` : "";
  if (error) return [[{ level: "bad", text: "Status unknown" }], [{ level: "bad", text: since + describeError(error) }]];
  if (stale) return [[{ level: "warn", text: "Status unknown" }], [{ level: "warn", text: `${since}Waiting for a response.` }]];
  if (!overview) return [[{ level: "neutral", text: "Connecting…" }], []];
  const alerts = alertsOf(overview, top?.stale ? undefined : top?.data);
  return [[clusterState(overview), alertsState(alerts)].filter(Boolean), alerts];
}

const withCommands = (text) => text.split("`").map((part, i) => (i % 2 === 1 ? h("code", {}, part) : inKeyOrder(part)));

export function showStatus(member, state) {
  const [badges, alerts] = statusOf(member, state);
  render($("state"), badges.map(badge));
  render($("alerts"), alerts.map(({ level, text }) => h("li", { class: `notice ${level}` }, withCommands(text))));
  $("sign-in").hidden = !member.signedOut;
  $("link-used").hidden = location.hash !== "#used";
  $("tabs").hidden = $("scope").hidden = member.signedOut || Boolean(member.signingOut) || !member.servesApi;
  const { data: overview, error } = state;
  $("session").hidden = member.signedOut || !(overview?.user || error?.forbidden);
  if (!overview) return;
  const name = memberName(overview, overview.member);
  document.title = `${name} – Pintle`;
  render($("member-name"), name);
  render($("user"), overview.user);
}

export function showRoute({ path, query: { namespace = "", q = "" } }) {
  const tab = (title, plural) =>
    h("a", { href: href(plural ? [plural] : [], { namespace }), "aria-current": path[0] === plural && "page" }, title);
  render($("tabs"), tab("Overview"), LISTED_KINDS.map((kind) => tab(kind.title, kind.plural)));
  $("scope").elements.namespace.value = namespace;
  $("scope").elements.q.value = q;
}

function changeScope(event) {
  event.preventDefault();
  const [namespace, q] = ["namespace", "q"].map((name) => $("scope").elements[name].value.trim());
  const { path, query } = currentRoute();
  if (q) navigate(["search"], { namespace, q });
  else if (path[0] === "search") navigate([], { namespace });
  else if (namespace !== (query.namespace ?? "")) navigate(path.slice(0, 1), { ...query, namespace, from: "" });
}

async function suggestNamespaces() {
  // A user who cannot list namespaces can still type one.
  const { rows } = await list(Namespace, { limit: MAX_SUGGESTED_NAMESPACES, includeObject: "None" }).catch(() => ({ rows: [] }));
  render($("namespaces"), rows.map((row) => h("option", { value: row.cells.Name })));
}

export function setUpHeader(member) {
  $("scope").addEventListener("submit", changeScope);
  $("scope").elements.namespace.addEventListener("change", changeScope);
  $("scope").elements.namespace.addEventListener("focus", suggestNamespaces);
  $("sign-out").addEventListener("click", () => member.signOut());
}
