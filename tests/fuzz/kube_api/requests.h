// HTTP requests to the Kubernetes API that are chosen by the fuzzer's bytes.
#pragma once

#include <string>
#include <vector>

#include "net/http/http.h"
#include "tests/fuzz/kube_api/values.h"

namespace pintle::server::kube::fuzz {

// A valid object that exists before the first request.
struct Sample {
  std::string collection;
  Json object;
};
const std::vector<Sample>& Samples();

net::HttpRequest AnyRequest(Choices& choices);

}  // namespace pintle::server::kube::fuzz
