// The entry point: shows the view that the address names.
import { detailsView, otherKindView } from "/page/details_view.js";
import { $ } from "/page/dom.js";
import { setUpHeader, showRoute, showStatus } from "/page/header.js";
import { LISTED_KINDS, OBJECT_KINDS } from "/page/kinds.js";
import { listView } from "/page/list_view.js";
import { Member } from "/page/member.js";
import { namespaceNotice } from "/page/namespace_notice.js";
import { overviewView } from "/page/overview_view.js";
import { currentRoute } from "/page/router.js";
import { searchView } from "/page/search_view.js";

const member = new Member();
let polls = new AbortController(); // those of the current view

function objectView({ path }, signal) {
  const [type, name] = [path[0], path.at(-1)];
  const namespace = path.length > 2 ? path[1] : undefined;
  const kind = OBJECT_KINDS.find((each) => each.plural === type);
  if (!kind) return otherKindView({ type, namespace, name });
  return detailsView(kind, kind.namespaced ? namespace || "default" : undefined, name, signal);
}

function viewsOf(route, signal) {
  const { path, query } = route;
  if (member.signedOut || member.signingOut) return [];
  if (!member.servesApi) return [overviewView(member, query, signal)];
  if (path.length > 1) return [objectView(route, signal)];
  const notice = query.namespace ? namespaceNotice(query.namespace, signal) : "";
  if (path[0] === "search") return [notice, searchView(query, signal)];
  const kind = LISTED_KINDS.find((each) => each.plural === path[0]);
  return [notice, kind ? listView(kind, query, signal) : overviewView(member, query, signal)];
}

function showView() {
  polls.abort();
  polls = new AbortController();
  const route = currentRoute();
  const focused = $("view").contains(document.activeElement) && document.activeElement.name;
  showRoute(route);
  $("view").replaceChildren(...viewsOf(route, polls.signal));
  if (focused) $("view").querySelector(`[name=${focused}]`)?.focus(); // a filter has changed the address
}

let access;
member.subscribe((state) => {
  showStatus(member, state);
  const current = `${member.signedOut} ${Boolean(member.signingOut)} ${member.servesApi}`;
  if (current === access) return;
  access = current;
  showView();
});
addEventListener("hashchange", showView);
setUpHeader(member);
