// Small pieces of markup that several views use.
import { h } from "/page/dom.js";

// `level`: good, warn, bad or neutral.
export const badge = ({ level, text }) => h("span", { class: `badge ${level}` }, text);

export const note = (...content) => h("p", { class: "muted" }, content);

export const card = (id, title, aside, ...content) =>
  h("section", { id }, h("div", { class: "heading" }, h("h2", {}, title), aside && h("span", { class: "age" }, aside)), content);

// For a text with keys in it. Without this, a word in a right-to-left script would change places with the segment after it.
// The words of one segment stay together, and so do a letter and its combining marks.
export const inKeyOrder = (text) =>
  text.split(/((?!\p{M})\P{ASCII}+(?:[ _-]\P{ASCII}+)*)/u).map((part, i) => (i % 2 === 1 ? h("bdi", {}, part) : part));

export const describeError = ({ status, message }) => (status ? `Error ${status}: ${message}` : message);

// For a view of several kinds. `results`: [{kind, error}]. `verb`: what was not done with those that failed.
export function failedKinds(results, verb) {
  const forbidden = results.filter(({ error }) => error?.forbidden);
  return [
    forbidden.length > 0 && note(`You have no permission to list ${forbidden.map(({ kind }) => kind.title).join(", ")}.`),
    results.filter(({ error }) => error && !error.forbidden)
      .map(({ kind, error }) => h("p", { class: "notice warn" }, `${kind.title} were not ${verb}. ${describeError(error)}`)),
  ];
}

// `columns`: [{title, cell(item), class}]. The class "optional" hides a column on a narrow screen.
export function table(columns, items, keyOf) {
  const header = h("tr", {}, columns.map((column) => h("th", { scope: "col", class: column.class }, column.title)));
  const row = (item) =>
    h("tr", { "data-key": keyOf(item) }, columns.map((column) => h("td", { class: column.class }, column.cell(item))));
  return h("div", { class: "scroll" }, h("table", {}, h("thead", {}, header), h("tbody", {}, items.map(row))));
}

// `pairs`: [[term, value]]; those without a value are left out.
export function facts(pairs) {
  const present = pairs.filter(([, value]) => value === 0 || (value && value.length !== 0));
  return h("dl", {}, present.map(([term, value]) => [h("dt", {}, term), h("dd", {}, value)]));
}

export const checkbox = (name, label, checked) => h("label", {}, h("input", { type: "checkbox", name, checked }), label);

// `options`: [[value, label]].
export const select = (name, label, options, chosen) =>
  h("select", { name, "aria-label": label },
    options.map(([value, text]) => Object.assign(h("option", { selected: value === chosen }, text), { value })));
