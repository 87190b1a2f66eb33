// Tables of Kubernetes objects, and links to them.
import { h } from "/page/dom.js";
import { Event, Node, OBJECT_KINDS } from "/page/kinds.js";
import { currentRoute, href } from "/page/router.js";
import { badge, table } from "/page/widgets.js";

// Following a link keeps the namespace filter as it is.
const linkTo = (type, namespace, name, text) =>
  h("a", { href: href([type, namespace, name].filter(Boolean), { namespace: currentRoute().query.namespace }) }, text);

export const objectLink = (kind, { namespace, name }, text = name) => linkTo(kind.plural, kind.namespaced && namespace, name, text);

// For an owner or the object of an event, which may be of any kind.
export function referenceLink({ apiVersion = "v1", kind: kindName, name }, namespace) {
  const text = `${kindName ?? ""}/${name ?? ""}`;
  if (!kindName || !name) return text;
  const kind = OBJECT_KINDS.find((each) => each.name === kindName && each.api.endsWith(`/${apiVersion}`));
  const type = [kindName.toLowerCase(), ...apiVersion.split("/").slice(0, -1)].join(".");
  return kind ? objectLink(kind, { namespace, name }, text) : linkTo(type, namespace, name, text);
}

// A narrow screen has no column for the namespace, and shows it below the name.
export const namespaceBelow = (namespace) => namespace && h("span", { class: "muted detail narrow" }, namespace);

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
  const involved = ({ object: { involvedObject, metadata } }) =>
    [referenceLink(involvedObject, involvedObject.namespace), withNamespace && namespaceBelow(metadata.namespace)];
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
    { title: "Name", cell: ({ object: { metadata } }) => [objectLink(kind, metadata), withNamespace && namespaceBelow(metadata.namespace)] },
    withNamespace && kind.namespaced && NAMESPACE,
    { title: kind.statusTitle ?? "Status", cell: (row) => badge(kind.health(row)) },
    ...kind.columns.map((title, i) => ({ title, class: i > 0 && "optional", cell: (row) => cellOf(row, title) })),
  ].filter(Boolean), rows, uidOf);
}
