// Tables of Kubernetes objects, and links to them.
import { h } from "/page/dom.js";
import { Event, Node, OBJECT_KINDS } from "/page/kinds.js";
import { href } from "/page/router.js";
import { badge, table } from "/page/widgets.js";

export const objectLink = (kind, { namespace, name }, text = name) =>
  h("a", { href: href([kind.plural, name], { namespace: kind.namespaced && namespace }) }, text);

// For an owner or the object of an event: a link if the web UI shows its kind, and plain text otherwise.
export function referenceLink({ apiVersion = "v1", kind: kindName, name }, namespace) {
  const kind = OBJECT_KINDS.find((each) => each.name === kindName && each.api.endsWith(`/${apiVersion}`));
  const text = `${kindName ?? ""}/${name ?? ""}`;
  return kind && name ? objectLink(kind, { namespace, name }, text) : text;
}

export function cellOf(row, column) {
  const value = String(row.cells[column] ?? "<none>");
  if (value === "<none>") return "";
  return column === "Node" ? objectLink(Node, { name: value }) : value;
}

const uidOf = (row) => row.object.metadata.uid;
const NAMESPACE = { title: "Namespace", class: "optional muted", cell: (row) => row.object.metadata.namespace };

const lastSeen = ({ object }) =>
  Date.parse(object.series?.lastObservedTime ?? object.lastTimestamp ?? object.eventTime ?? object.metadata.creationTimestamp);

export function eventTable(rows, { withNamespace, withObject }) {
  const involved = ({ object }) => referenceLink(object.involvedObject, object.involvedObject.namespace);
  return table([
    { title: "Last seen", class: "nowrap", cell: (row) => row.cells["Last Seen"] },
    { title: "Reason", cell: (row) => badge({ ...Event.health(row), text: row.object.reason }) },
    withNamespace && NAMESPACE,
    withObject && { title: "Object", cell: involved },
    { title: "Message", class: "text", cell: (row) => row.object.message },
    { title: "Count", class: "number optional", cell: (row) => row.cells.Count },
  ].filter(Boolean), [...rows].sort((a, b) => lastSeen(b) - lastSeen(a)), uidOf);
}

export function objectTable(kind, rows, { withNamespace }) {
  if (kind === Event) return eventTable(rows, { withNamespace, withObject: true });
  return table([
    { title: "Name", cell: (row) => objectLink(kind, row.object.metadata) },
    withNamespace && kind.namespaced && NAMESPACE,
    { title: kind.statusTitle ?? "Status", cell: (row) => badge(kind.health(row)) },
    ...kind.columns.map((title, i) => ({ title, class: i > 0 && "optional", cell: (row) => cellOf(row, title) })),
  ].filter(Boolean), rows, uidOf);
}
