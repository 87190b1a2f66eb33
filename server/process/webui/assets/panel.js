// A card whose content refreshes itself, and which shows errors and the age of its data.
import { readsLocally } from "/page/api.js";
import { h, render } from "/page/dom.js";
import { clock } from "/page/format.js";
import { poll } from "/page/poll.js";
import { describeError } from "/page/widgets.js";

function errorNotice(error, spansNamespaces) {
  return spansNamespaces && error.forbidden
    ? h("p", { class: "notice neutral" }, "Enter your namespace above. Your permissions do not cover all namespaces.")
    : h("p", { class: "notice bad" }, describeError(error));
}

// `view(data)` returns the content, and `onShown(data)` runs once that is in the document. `controls` go beside the title.
// `spansNamespaces`: it reads all namespaces, which a user of only some may not.
// The other options are those of poll().
export function panel({ id, title, controls, view, onShown, spansNamespaces, ...options }) {
  const age = h("span", { class: "age" });
  const notice = h("div", { role: "status" });
  const body = h("div", { class: "body" }, h("p", { class: "muted" }, "Loading…"));
  const section = h("section", { id }, h("div", { class: "heading" }, h("h2", {}, title), controls, age), notice, body);
  let shown;
  poll({
    ...options,
    onChange({ data, time, error, stale }) {
      section.classList.toggle("stale", Boolean(stale));
      const label = stale ? "Out of date: as of" : readsLocally() ? "Read from the local copy at" : "Updated";
      render(age, data !== undefined && `${label} ${clock(time)}`);
      render(notice, error && errorNotice(error, spansNamespaces));
      if (data === undefined) {
        if (error) render(body);
      } else if (data !== shown) {
        render(body, view(data));
        onShown?.(data);
      }
      shown = data;
    },
  });
  return section;
}
