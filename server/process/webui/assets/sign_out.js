// Only a member can end a session, and delete its cookie. Until one has, the browser remembers the wish, so that the session
// does not return with the member, in this tab or in another.
import { post } from "/page/api.js";
import { poll } from "/page/poll.js";

const KEY = "pintle-signing-out";

// A browser may deny its storage to a page. Signing out then lasts only as long as the tab.
function withStorage(use) {
  try {
    return use(localStorage);
  } catch {
    return null;
  }
}

const forget = () => withStorage((storage) => storage.removeItem(KEY));

// Tries until it succeeds, and then reloads the page. `onChange` gets the state of poll().
export function signOut(onChange) {
  withStorage((storage) => storage.setItem(KEY, "true"));
  onChange({});
  poll({
    onChange,
    async load() {
      await post("/page/sign-out");
      forget();
      location.reload();
    },
  });
}

// Calls `resume` if an earlier page has not finished signing out, and when another tab begins to.
export function watchSignOut(resume) {
  if (location.hash === "#signed-in") {
    forget();
    history.replaceState(null, "", "/");
  }
  addEventListener("storage", ({ key, newValue }) => key === KEY && (newValue ? resume() : location.reload()));
  if (withStorage((storage) => storage.getItem(KEY))) resume();
}
