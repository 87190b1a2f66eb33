// The filters that find out what a request is for.
#pragma once

#include "server/kube/handlers/filters/filter.h"

namespace pintle::server::kube {

// Once, before the filters: "/%68ealthz" is "/healthz". Upstream routes by the decoded path, so
// "%2F" separates segments.
void NormalizePath(net::HttpRequest& request);

// Whether the request seems to be for a proxy or an aggregated API, to which its body can stream.
// It grants nothing: the request still passes all filters.
bool IsBodyRelayed(FaceContext& face, const net::HttpRequest& head);

// The only place that parses the path: sets the call's resource, remote API or refusal, and the
// attributes that go with it.
void Resolve(const PassPtr& pass);
// Holds the request until the member may serve it (docs/decisions/0020-freshness.md).
void AwaitServing(const PassPtr& pass);
void ConfirmUnknownResource(const PassPtr& pass);
// Starts again if Resolve has lacked a CRD or an APIService that may matter.
void SettleRouting(const PassPtr& pass);
// Chooses the response's form; 406 if there is none.
void Negotiate(const PassPtr& pass);

// Controllers take a 404 as proof that an object is gone, but this member may just not have the
// CRD yet. True: the request starts again after a linearizable read.
bool ConfirmNotFound(const CallPtr& call);

}  // namespace pintle::server::kube
