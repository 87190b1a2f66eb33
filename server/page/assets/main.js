// The entry point: shows the view that the address names.
import { detailsView } from "/page/details_view.js";
import { $ } from "/page/dom.js";
import { setUpHeader, showRoute, showStatus } from "/page/header.js";
import { LISTED_KINDS, OBJECT_KINDS } from "/page/kinds.js";
import { listView } from "/page/list_view.js";
import { Member } from "/page/member.js";
import { overviewView } from "/page/overview_view.js";
import { currentRoute } from "/page/router.js";
import { searchView } from "/page/search_view.js";

const member = new Member();
let polls = new AbortController(); // those of the current view

function viewOf({ path: [first, name], query }, signal) {
  if (!member.servesApi) return overviewView(member, query, signal);
  if (first === "search") return searchView(query, signal);
  const kind = LISTED_KINDS.find((each) => each.plural === first);
  if (name && OBJECT_KINDS.includes(kind)) return detailsView(kind, name, query, signal);
  return kind ? listView(kind, query, signal) : overviewView(member, query, signal);
}

function showView() {
  polls.abort();
  polls = new AbortController();
  const route = currentRoute();
  const focused = $("view").contains(document.activeElement) && document.activeElement.name;
  showRoute(route);
  $("view").replaceChildren(member.signedOut ? "" : viewOf(route, polls.signal));
  if (focused) $("view").querySelector(`[name=${focused}]`)?.focus(); // a filter has changed the address
}

let access;
member.subscribe((state) => {
  showStatus(member, state);
  const current = `${member.signedOut} ${member.servesApi}`;
  if (current === access) return;
  access = current;
  showView();
});
addEventListener("hashchange", showView);
setUpHeader();
