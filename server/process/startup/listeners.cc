#include "server/process/startup/listeners.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/status_macros.h"
#include "net/io/listen.h"
#include "server/storage/descriptor.h"

namespace pintle::server {
namespace {

struct Place {
  const Url* url;
  bool tls = false;
  bool plain = false;
};

// Both wildcards stand for every address of both families.
std::string_view NameOf(const Url& url) {
  return url.host == "0.0.0.0" ? std::string_view("::") : std::string_view(url.host);
}

std::vector<Place> PlacesOf(const std::vector<Url>& urls) {
  std::vector<Place> places;
  for (const Url& url : urls) {
    auto known = std::ranges::find_if(places, [&url](const Place& each) {
      return NameOf(*each.url) == NameOf(url) && each.url->port == url.port &&
             each.url->local() == url.local() && (url.port != 0 || url.local());
    });
    if (known == places.end()) known = places.insert(places.end(), Place{.url = &url});
    (url.tls() ? known->tls : known->plain) = true;
  }
  // An address of IPv6 goes before "0.0.0.0", which then leaves IPv6 to it.
  std::stable_partition(places.begin(), places.end(),
                        [](const Place& place) { return place.url->host != "0.0.0.0"; });
  return places;
}

}  // namespace

absl::Status ListenOn(net::Server& server, const std::vector<Url>& urls,
                      const std::shared_ptr<net::TlsPolicy>& tls) {
  for (const Place& place : PlacesOf(urls)) {
    net::Server::Security security{.tls = place.tls ? tls : nullptr, .plain = place.plain};
    const Url& url = *place.url;
    if (url.local()) {
      PINTLE_RETURN_IF_ERROR(server.ListenUnix(url.host, std::move(security)));
      continue;
    }
    PINTLE_RETURN_IF_ERROR(server.Listen(url.host, url.port, std::move(security)).status());
  }
  return absl::OkStatus();
}

absl::Status TryListening(const Config& config) {
  std::vector<storage::Descriptor> files;  // held together: two flags may name one port
  for (const auto* urls :
       {&config.listen_peer_urls, &config.listen_client_urls, &config.listen_client_http_urls,
        &config.listen_metrics_urls, &config.api_listen_urls}) {
    for (const Place& place : PlacesOf(*urls)) {
      if (place.url->local() || place.url->port == 0) continue;
      PINTLE_ASSIGN_OR_RETURN(
          const net::ListeningSocket made,
          net::ListenTcp(place.url->host, place.url->port, config.socket_reuse_port));
      files.emplace_back(made.file);
    }
  }
  return absl::OkStatus();
}

std::vector<replica::PeerAddress> PeerListenersOf(const Config& config) {
  std::vector<replica::PeerAddress> listeners;
  for (const Place& place : PlacesOf(config.listen_peer_urls)) {
    listeners.push_back({.host = place.url->host,
                         .port = place.url->port,
                         .tls = place.tls,
                         .local = place.url->local()});
  }
  return listeners;
}

}  // namespace pintle::server
