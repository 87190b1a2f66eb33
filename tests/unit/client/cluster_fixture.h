// Chosen controllers on an API server in memory and virtual time, with objects written as JSON
// text.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "client/controllers/manager.h"
#include "gtest/gtest.h"
#include "tests/unit/client/fake_api_server.h"

namespace pintle::client::controllers {

class ClusterFixture : public ::testing::Test {
 protected:
  void StartControllers(ControllerChoice choice, ManagerOptions options = {}) {
    options.controllers = std::move(choice);
    options.leader_elect = false;
    manager_ = std::make_unique<Manager>(v_.loop, server_, endpoints_, std::move(options));
    manager_->Start();
    Pass(2);
  }

  void Pass(double seconds) { v_.executor.Advance(absl::Seconds(seconds)); }

  // Namespaced objects are in "default" unless they say otherwise.
  Json Create(const ResourceType& type, const std::string& name, const std::string& text = "{}") {
    Json object = Json::parse(text);
    object["metadata"]["name"] = name;
    if (type.namespaced && Namespace(object).empty()) object["metadata"]["namespace"] = "default";
    return Expect(CreateObject(type, std::move(object)));
  }
  Json Get(const ResourceType& type, const std::string& name) const {
    return server_.Find(type, MakeKey(type.namespaced ? "default" : "", name));
  }
  bool Exists(const ResourceType& type, const std::string& name) const {
    return !Get(type, name).is_null();
  }
  void Merge(const ResourceType& type, const std::string& name, const Json& patch) {
    Expect(PatchObject(type, "default", name, PatchType::kMerge, patch,
                       patch.contains("status") ? "status" : ""));
  }
  void Remove(const ResourceType& type, const std::string& name, const std::string& policy = "") {
    Expect(DeleteObject(type, "default", name,
                        {.grace_period_seconds = 0, .propagation_policy = policy}));
  }

  // Fails the requests of that method whose target contains `text`, until it is called again.
  void Reject(const std::string& method, const std::string& text, int status) {
    server_.intercept = [=](size_t, const net::HttpClientRequest& request) {
      std::optional<net::HttpClientResponse> response;
      if (request.method == method && request.target.find(text) != std::string::npos)
        response.emplace().status = status;
      return response;
    };
  }

  testing::VirtualLoop v_;
  testing::FakeApiServer server_{v_.executor};

 private:
  Json Expect(const ApiRequest& request) {
    ApiReply reply = server_.Do(request);
    EXPECT_TRUE(reply.ok()) << request.path << ": " << reply.message;
    return std::move(reply.body);
  }

  EndpointSet endpoints_{3};
  std::unique_ptr<Manager> manager_;
};

}  // namespace pintle::client::controllers
