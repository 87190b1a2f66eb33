// The member that serves this page: polls /page/overview, which also tells whether the browser is signed in, and then
// /page/top.
import { getJson, setLocalReads } from "/page/api.js";
import { poll } from "/page/poll.js";
import { signOut, watchSignOut } from "/page/sign_out.js";

export class Member {
  servesApi = false; // this port has the Kubernetes API
  signedOut = false;
  signingOut; // the state of its poll, once that has begun
  #polls = new AbortController();
  #state;
  #top; // the state of its poll, once that has begun
  #listeners = new Set();

  constructor() {
    watchSignOut(() => this.signOut());
    this.#poll("/page/overview", (state) => this.#change(state));
  }

  signOut() {
    if (this.signingOut) return;
    this.#polls.abort();
    signOut((state) => {
      this.signingOut = state;
      this.#change({});
    });
  }

  // `listener` gets the state of poll(), with that of /page/top as `top`: now, if there is one, and on every change.
  subscribe(listener, signal) {
    this.#listeners.add(listener);
    signal?.addEventListener("abort", () => this.#listeners.delete(listener));
    if (this.#state) listener(this.#state);
  }

  // The requests are cheap, and the status matters most when the member is slow: no backoff.
  #poll(path, onChange) {
    poll({ load: () => getJson(path), maxIntervalMs: 0, signal: this.#polls.signal, onChange });
  }

  #pollTop() {
    this.#top = {};
    this.#poll("/page/top", (top) => {
      this.#top = top;
      this.#change(this.#state);
    });
  }

  #change(state) {
    const { data, error } = state;
    this.#state = state = { ...state, top: this.#top };
    if (data && !this.#top) this.#pollTop();
    this.signedOut = Boolean(error?.signedOut);
    this.servesApi ||= Boolean(data?.servesApi || error?.fromApi);
    setLocalReads(data?.leader === "" || data?.behind === true);
    for (const listener of this.#listeners) listener(state);
  }
}
