// How the end of a request counts in the metrics. Dashboards and alerts are written for
// kube-apiserver, so it counts as it would there, whatever its client has seen. Pure.
#pragma once

namespace pintle::server::kube {

struct RequestEnd {
  int status = 0;              // 0: the client left before there was a response
  bool is_terminated = false;  // the server has ended it, as after a timeout
  bool is_long_running = false;
  bool is_executing = false;     // it has passed the filters
  bool is_throttled = false;     // flow control has queued it
  bool has_queued_long = false;  // for over a quarter of its time
};

struct RequestOutcome {
  int status = 0;
  bool is_terminated = false;
  bool is_rejected = false;  // by flow control, so its duration is not recorded
};

inline RequestOutcome OutcomeAsUpstream(const RequestEnd& end) {
  RequestOutcome outcome{.status = end.status, .is_terminated = end.is_terminated};
  // To upstream, a client that leaves is a timeout, or a rejection if the request was queued.
  if (end.status == 0 && (end.is_throttled || !end.is_long_running))
    outcome = {.status = end.is_throttled ? 429 : 504, .is_terminated = true};
  // A queue for a seat would have rejected it by now. A user's own queues do not, so the request
  // times out instead, which is no more the server's error.
  if (outcome.status == 504 && outcome.is_terminated && end.has_queued_long) outcome.status = 429;
  // A handler's own 429, as for an eviction, is an ordinary response.
  outcome.is_rejected = outcome.status == 429 && (outcome.is_terminated || !end.is_executing);
  return outcome;
}

}  // namespace pintle::server::kube
