// One object, with its events, the objects that belong to it, and a pod's logs.
import { get, list } from "/page/api.js";
import { h } from "/page/dom.js";
import { plural } from "/page/format.js";
import { Deployment, EndpointSlice, Event, Node, Pod, ReplicaSet, Service } from "/page/kinds.js";
import { logsPanel } from "/page/logs_panel.js";
import { objectSummary, selectorOf } from "/page/object_summary.js";
import { eventTable, objectTable } from "/page/object_table.js";
import { panel } from "/page/panel.js";
import { canExist, command, recoveryAdvice } from "/page/recovery.js";
import { href } from "/page/router.js";
import { badge, card, note } from "/page/widgets.js";

const MAX_RELATED = 25;
const MAX_EVENTS = 100;
const MAX_SLICES = 100;

function eventsPanel(kind, { namespace, name, uid }, signal) {
  // A kubelet puts the node's name in place of its UID.
  const fieldSelector = kind === Node ? `involvedObject.kind=Node,involvedObject.name=${name}` : `involvedObject.uid=${uid}`;
  return panel({
    id: "events", title: "Events", signal,
    load: () => list(Event, { namespace, fieldSelector, limit: MAX_EVENTS }),
    view: ({ rows, next }) => [
      rows.length > 0 ? eventTable(rows, {}) : note("No recent events."),
      next && note(`Only ${MAX_EVENTS} events were read. kubectl describe shows all.`),
    ],
  });
}

// `filter`: {namespace, labels} or {node}, as the list view takes them.
function relatedPanel(kind, filter, signal) {
  const { namespace, labels, node } = filter;
  return panel({
    id: kind.plural, title: kind.title, signal,
    load: () => list(kind, { namespace, labelSelector: labels, fieldSelector: node && `spec.nodeName=${node}`, limit: MAX_RELATED }),
    view: ({ rows, next }) => [
      rows.length > 0 ? objectTable(kind, rows, { withNamespace: !namespace }) : note(`No ${kind.title} found.`),
      next && note(`Showing the first ${MAX_RELATED}. `, h("a", { href: href([kind.plural], filter) }, "Show all")),
    ],
  });
}

function endpointsPanel({ namespace, name }, signal) {
  return panel({
    id: "endpoints", title: "Endpoints", signal,
    load: () => list(EndpointSlice, { namespace, labelSelector: `kubernetes.io/service-name=${name}`, limit: MAX_SLICES }),
    view({ rows, next }) {
      const endpoints = rows.flatMap((row) => row.object.endpoints ?? []);
      const ready = endpoints.filter((endpoint) => endpoint.conditions?.ready !== false).length;
      const level = ready === 0 ? "bad" : ready < endpoints.length ? "warn" : "good";
      const text = endpoints.length === 0 ? "No endpoints" : `${ready} of ${plural(endpoints.length, "endpoint")} ready`;
      return h("p", {}, badge({ level, text }), next && ` in the first ${MAX_SLICES} EndpointSlices`);
    },
  });
}

function dependentPanels(kind, object, signal) {
  const { metadata } = object;
  const selected = { namespace: metadata.namespace, labels: selectorOf(object) };
  return [
    kind === Service && object.spec.type !== "ExternalName" && endpointsPanel(metadata, signal),
    kind === Deployment && relatedPanel(ReplicaSet, selected, signal),
    selected.labels && relatedPanel(Pod, selected, signal),
    kind === Node && relatedPanel(Pod, { node: metadata.name }, signal),
    eventsPanel(kind, metadata, signal),
    kind === Pod && logsPanel(object, signal),
  ].filter(Boolean);
}

const titleOf = (type, name) => [h("span", { class: "muted" }, type), " ", name];

const invalidAddress = () => card("details", "Invalid address", "", note("No object can have this kind, namespace and name."));

// A session cannot read the other kinds, so it is unknown whether the object exists.
export function otherKindView(object) {
  if (!canExist(object)) return invalidAddress();
  return card("details", titleOf(object.type, object.name), "",
    h("p", {}, "The web UI does not show this kind. To see the object, run:"), command("kubectl describe", object), recoveryAdvice(object));
}

export function detailsView(kind, namespace, name, signal) {
  const target = { type: kind.name.toLowerCase(), namespace, name };
  if (!canExist(target)) return invalidAddress();
  const missing = () => [
    h("p", { class: "notice warn" }, `This ${kind.name} does not exist`, namespace && ` in the namespace ${namespace}`, "."),
    recoveryAdvice(target),
  ];
  const dependents = h("div", { class: "stack" });
  let identity;
  let polls;
  signal.addEventListener("abort", () => polls?.abort());
  const summary = panel({
    id: "details", title: titleOf(kind.name, name), signal,
    load: () => get(kind, namespace, name),
    view: (row) => (row ? objectSummary(kind, row) : missing()),
    // The name may come to mean a new object or none, and a Service's selector may change.
    onShown(row) {
      const current = row && `${row.object.metadata.uid} ${selectorOf(row.object)}`;
      if (current === identity) return;
      identity = current;
      polls?.abort();
      polls = new AbortController();
      dependents.replaceChildren(...(row ? dependentPanels(kind, row.object, polls.signal) : []));
    },
  });
  return h("div", { class: "stack" }, summary, dependents);
}
