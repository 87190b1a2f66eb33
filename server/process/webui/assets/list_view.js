// The objects of one kind, a page at a time.
import { list } from "/page/api.js";
import { h } from "/page/dom.js";
import { count, plural } from "/page/format.js";
import { needsAttention } from "/page/health.js";
import { Event, Pod } from "/page/kinds.js";
import { objectTable } from "/page/object_table.js";
import { panel } from "/page/panel.js";
import { href, navigate } from "/page/router.js";
import { checkbox, note, select } from "/page/widgets.js";

const PAGE_SIZE = 100;
// No selector expresses health, so the browser filters, and examines at most this many objects for one page.
const SCAN_CHUNK = 250;
const MAX_SCANNED = 2000;

const PHASES = [["", "All phases"], ...["Pending", "Running", "Succeeded", "Failed", "Unknown"].map((phase) => [phase, phase])];

async function scanForProblems(kind, request) {
  const page = { rows: [], scanned: 0, next: request.from };
  do {
    const { rows, next, remaining } = await list(kind, { ...request, from: page.next, limit: SCAN_CHUNK });
    page.rows.push(...rows.filter((row) => needsAttention(kind.health(row))));
    Object.assign(page, { next, remaining, scanned: page.scanned + rows.length });
  } while (page.next && page.rows.length < PAGE_SIZE && page.scanned < MAX_SCANNED);
  return page;
}

function loadPage(kind, { namespace, from, labels, phase, node, problems }) {
  const fields = [phase && `status.phase=${phase}`, node && `spec.nodeName=${node}`, kind === Event && problems && "type=Warning"];
  const request = { namespace, from, labelSelector: labels, fieldSelector: fields.filter(Boolean).join(",") };
  return problems && kind !== Event ? scanForProblems(kind, request) : list(kind, { ...request, limit: PAGE_SIZE });
}

function summary(kind, { rows, next, remaining, scanned }, query) {
  const more = !next ? "" : remaining === undefined ? " More may follow." : ` ${count(remaining)} more follow.`;
  if (scanned !== undefined) return `Checked ${plural(scanned, kind.name)}: ${count(rows.length)} with problems.${more}`;
  if (rows.length === 0 && !next) return `No ${query.from ? "more " : ""}${kind.title} found.`;
  const order = kind === Event && (next || query.from) ? " Newer events may be on other pages." : "";
  return `Showing ${plural(rows.length, kind.name)}.${more}${order}`;
}

function filters(kind, query) {
  const text = (name, placeholder) =>
    h("input", { name, placeholder, value: query[name], "aria-label": placeholder, spellcheck: "false", autocomplete: "off" });
  const form = h("form", { class: "controls" },
    kind !== Event && text("labels", "Label selector"),
    kind === Pod && [text("node", "Node"), select("phase", "Phase", PHASES, query.phase)],
    checkbox("problems", kind === Event ? "Warnings only" : "Problems only", Boolean(query.problems)),
    h("button", { hidden: true }, "Filter"));
  for (const type of ["change", "submit"]) {
    form.addEventListener(type, (event) => {
      event.preventDefault();
      navigate([kind.plural], { namespace: query.namespace, ...Object.fromEntries(new FormData(form)) });
    });
  }
  return form;
}

export function listView(kind, query, signal) {
  const pageLink = (text, from) => h("a", { class: "button", href: href([kind.plural], { ...query, from }) }, text);
  return panel({
    id: "list", title: kind.title, controls: filters(kind, query), signal,
    spansNamespaces: kind.namespaced && !query.namespace,
    load: () => loadPage(kind, query),
    view: (page) => [
      page.rows.length > 0 && objectTable(kind, page.rows, { withNamespace: !query.namespace }),
      h("div", { class: "pager", "data-key": "pager" },
        note(summary(kind, page, query)), query.from && pageLink("First page"), page.next && pageLink("Next page", page.next)),
    ],
  });
}
