// The overview's count of objects, and those that need attention. Its cost does not grow with the cluster.
import { list } from "/page/api.js";
import { h } from "/page/dom.js";
import { count, UNKNOWN } from "/page/format.js";
import { needsAttention } from "/page/health.js";
import { DaemonSet, Deployment, Job, Node, Pod, Service, StatefulSet } from "/page/kinds.js";
import { namespaceBelow, objectLink } from "/page/object_table.js";
import { panel } from "/page/panel.js";
import { href } from "/page/router.js";
import { badge, failedKinds, note, table } from "/page/widgets.js";

const KINDS = [Node, Deployment, StatefulSet, DaemonSet, Job, Pod, Service];
const MAX_CHECKED = 200; // of each kind
const MAX_SHOWN = 10;
const INTERVAL_MS = 5000;

async function survey(kind, namespace) {
  try {
    const { rows, remaining = 0 } = await list(kind, { namespace, limit: MAX_CHECKED });
    const problems = rows.map((row) => ({ kind, metadata: row.object.metadata, ...kind.health(row) })).filter(needsAttention);
    return { kind, problems, checked: rows.length, total: rows.length + remaining };
  } catch (error) {
    return { kind, problems: [], error };
  }
}

const PROBLEM_COLUMNS = [
  { title: "Object", class: "name", cell: ({ kind, metadata }) =>
    [h("span", { class: "muted" }, kind.name), " ", objectLink(kind, metadata), namespaceBelow(metadata.namespace)] },
  { title: "Namespace", class: "optional muted", cell: ({ metadata }) => metadata.namespace },
  { title: "Status", cell: badge },
  { title: "Detail", class: "optional text", cell: ({ detail }) => detail },
];

// Nothing is called free of problems unless all of it was checked, and there was something to check.
function withoutProblems(surveys, namespace) {
  const scope = namespace ? ` in the namespace ${namespace}` : "";
  if (surveys.some(({ error, checked, total }) => error || checked < total)) return `No problems in the objects that were checked${scope}.`;
  return surveys.some(({ total }) => total > 0) ? `No problems found${scope}.` : `There are no workloads${scope}.`;
}

function workloads(surveys, namespace) {
  const listLink = (kind, query, ...content) => h("a", { href: href([kind.plural], { namespace, ...query }) }, content);
  const problemLinks = (some) => some.map(({ kind }, i) => [i > 0 && ", ", listLink(kind, { problems: "on" }, kind.title)]);
  const tile = ({ kind, total, error }) => listLink(kind, {}, h("strong", {}, error ? UNKNOWN : count(total)), " ", kind.title);
  const all = surveys.flatMap((each) => each.problems);
  const problems = ["bad", "warn"].flatMap((level) => all.filter((problem) => problem.level === level));
  const partial = surveys.filter(({ checked, total }) => checked < total);
  return [
    h("div", { class: "counts" }, surveys.map(tile)),
    problems.length > 0
      ? table(PROBLEM_COLUMNS, problems.slice(0, MAX_SHOWN), ({ metadata }) => metadata.uid)
      : note(withoutProblems(surveys, namespace)),
    problems.length > MAX_SHOWN &&
      note(`${count(problems.length - MAX_SHOWN)} more need attention: `, problemLinks(surveys.filter((each) => each.problems.length > 0)), "."),
    partial.length > 0 && note(`Only the first ${MAX_CHECKED} of each kind were checked. Check more: `, problemLinks(partial), "."),
    failedKinds(surveys, "checked"),
    namespace && note("Nodes and other namespaces were not checked. ", h("a", { href: href([]) }, "Check all")),
  ];
}

export function workloadsPanel(namespace, signal) {
  return panel({
    id: "workloads", title: namespace ? `Workloads in ${namespace}` : "Workloads", signal, intervalMs: INTERVAL_MS,
    spansNamespaces: !namespace,
    view: (surveys) => workloads(surveys, namespace),
    async load() {
      const kinds = KINDS.filter((kind) => kind.namespaced || !namespace);
      const surveys = await Promise.all(kinds.map((kind) => survey(kind, namespace)));
      if (surveys.every(({ error }) => error)) throw surveys.at(-1).error;
      return surveys;
    },
  });
}
