// Objects of all kinds whose name contains a text.
import { search } from "/page/api.js";
import { h } from "/page/dom.js";
import { count, plural } from "/page/format.js";
import { OBJECT_KINDS } from "/page/kinds.js";
import { objectLink } from "/page/object_table.js";
import { panel } from "/page/panel.js";
import { failedKinds, note, table } from "/page/widgets.js";

const INTERVAL_MS = 30000;

function matches({ kind, total, items }) {
  const shown = total > items.length ? `first ${items.length} of ${count(total)}` : count(total);
  return h("div", { "data-key": kind.name },
    h("h3", {}, kind.title, " ", h("span", { class: "muted" }, shown)),
    table([
      { title: "Name", class: "half", cell: (item) => objectLink(kind, item) },
      { title: kind.namespaced && "Namespace", class: "muted", cell: (item) => item.namespace },
    ], items, (item) => `${item.namespace}/${item.name}`));
}

function results(kinds) {
  const searched = kinds.filter(({ error }) => !error);
  const total = searched.reduce((sum, result) => sum + result.total, 0);
  return [
    note(`${plural(total, "match", "matches")} in ${searched.map(({ kind }) => kind.title).join(", ")}.`),
    failedKinds(kinds, "searched"),
    searched.filter((result) => result.total > 0).map(matches),
  ];
}

export function searchView({ q = "", namespace }, signal) {
  const kinds = OBJECT_KINDS.filter((kind) => kind.namespaced || !namespace);
  return panel({
    id: "search", title: `Names containing “${q}”`, signal, intervalMs: INTERVAL_MS, view: results,
    spansNamespaces: !namespace,
    async load() {
      const found = await Promise.all(kinds.map((kind) =>
        search(kind, namespace, q.toLowerCase()).then((result) => ({ kind, ...result }), (error) => ({ kind, error }))));
      if (found.every(({ error }) => error)) throw found.at(-1).error;
      return found;
    },
  });
}
