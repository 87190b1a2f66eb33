// What an object says about itself: status, main fields, containers, conditions and its JSON.
import { h } from "/page/dom.js";
import { timestamp, UNKNOWN } from "/page/format.js";
import { cellOf, referenceLink } from "/page/object_table.js";
import { badge, facts, table } from "/page/widgets.js";

export function selectorOf({ spec: { selector } = {}, kind }) {
  if (!selector) return "";
  const { matchLabels = {}, matchExpressions = [] } = kind === "Service" ? { matchLabels: selector } : selector;
  const expressions = matchExpressions.map(({ key, operator, values }) =>
    ({ In: `${key} in (${values})`, NotIn: `${key} notin (${values})`, Exists: key, DoesNotExist: `!${key}` })[operator]);
  return [...Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`), ...expressions].join(",");
}

// Of a pod: [{name, image, state, …}], the main containers first.
export function containersOf({ spec = {}, status = {} }) {
  const statuses = [status.containerStatuses, status.initContainerStatuses, status.ephemeralContainerStatuses].flat();
  return [spec.containers, spec.initContainers, spec.ephemeralContainers].flat().filter(Boolean)
    .map(({ name, image }) => ({ ...statuses.find((each) => each?.name === name), name, image }));
}

const exitOf = ({ reason = "Terminated", exitCode }) => `${reason}, exit code ${exitCode}`;

function containerState({ state = {}, ready }) {
  if (state.running) return ready ? { level: "good", text: "Running" } : { level: "warn", text: "Running, not ready" };
  if (state.terminated) return { level: state.terminated.exitCode === 0 ? "neutral" : "bad", text: exitOf(state.terminated) };
  const text = state.waiting?.reason ?? "Waiting";
  return { level: /BackOff|Err|Invalid/.test(text) ? "bad" : "warn", text };
}

const CONTAINER_COLUMNS = [
  { title: "Name", cell: (container) => container.name },
  { title: "State", cell: (container) => badge(containerState(container)) },
  { title: "Restarts", cell: (container) => container.restartCount ?? UNKNOWN },
  { title: "Last exit", cell: ({ lastState }) => lastState?.terminated && exitOf(lastState.terminated) },
  { title: "Image", class: "optional", cell: (container) => container.image },
];

const CONDITION_COLUMNS = [
  { title: "Type", cell: (condition) => condition.type },
  { title: "Status", cell: (condition) => condition.status },
  { title: "Reason", class: "optional", cell: (condition) => condition.reason },
  { title: "Message", class: "text", cell: (condition) => condition.message },
  { title: "Since", class: "optional nowrap muted", cell: (condition) => timestamp(condition.lastTransitionTime) },
];

const titled = (title, columns, items, keyOf) =>
  items.length > 0 && h("div", { "data-key": title }, h("h3", {}, title), table(columns, items, keyOf));

export function objectSummary(kind, row) {
  const { object } = row;
  const { namespace, labels = {}, ownerReferences = [], creationTimestamp, finalizers = [] } = object.metadata;
  const health = kind.health(row);
  const json = JSON.stringify({ ...object, metadata: { ...object.metadata, managedFields: undefined } }, null, 2);
  return [
    facts([
      [kind.statusTitle ?? "Status", [badge(health), " ", health.detail]],
      ["Namespace", namespace],
      ...kind.columns.filter((column) => column !== "Age").map((column) => [column, cellOf(row, column)]),
      ["Owners", ownerReferences.map((owner) => [referenceLink(owner, namespace), " "])],
      ["Selector", selectorOf(object)],
      ["Labels", Object.entries(labels).map(([key, value]) => [h("code", {}, `${key}=${value}`), " "])],
      ["Finalizers", finalizers.join(", ")],
      ["Created", timestamp(creationTimestamp)],
    ]),
    titled("Containers", CONTAINER_COLUMNS, containersOf(object), (container) => container.name),
    titled("Conditions", CONDITION_COLUMNS, object.status?.conditions ?? [], (condition) => condition.type),
    h("details", { "data-key": "json" }, h("summary", {}, "JSON"), h("pre", { tabindex: 0 }, json)),
  ];
}
