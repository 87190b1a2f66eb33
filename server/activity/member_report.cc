#include "server/activity/member_report.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <tuple>

namespace pintle::server::activity {
namespace {

using nlohmann::json;
using Rates = std::array<double, kMeasures>;

constexpr std::array<const char*, kMeasures> kRateNames = {"requestsPerSecond", "bytesPerSecond",
                                                           "cpuCores", "watches"};

double SecondsOf(Nanoseconds time) {
  return std::round(std::chrono::duration<double, std::micro>(time).count()) / 1e6;
}

Rates RatesOf(const Usage& usage, double seconds) {
  Rates rates{};
  std::ranges::copy(usage, rates.begin());
  rates[kCpuNanoseconds] /= 1e9;
  for (const Measure measure : {kRequests, kBytes, kCpuNanoseconds}) rates[measure] /= seconds;
  return rates;
}

void AddRates(Rates& sum, const Rates& more) {
  for (size_t i = 0; i < kMeasures; ++i) sum[i] += more[i];
}

json RatesJson(const Rates& rates) {
  json object;
  for (size_t i = 0; i < kMeasures; ++i) object[kRateNames[i]] = std::round(rates[i] * 1e5) / 1e5;
  return object;
}

json SampleJson(const Sample& sample) {
  return {
      {"request", sample.request}, {"address", sample.address}, {"userAgent", sample.user_agent}};
}

// Those of the last minute come first, so that an earlier incident does not hide the present one.
void KeepSlowest(json& rows) {
  const auto rank = [](const json& row) {
    return std::pair(row.at("ageSeconds").get<double>() < 60, row.at("seconds").get<double>());
  };
  auto& all = rows.get_ref<json::array_t&>();
  std::ranges::stable_sort(all, std::greater(), rank);
  all.resize(std::min(all.size(), kReportRows));
}

json SlowJson(const SlowRequests::Row& row, Clock::time_point now) {
  const SlowRequest& request = row.slowest;
  json object = SampleJson(request.sample);
  object.update({{"api", NameOf(request.api)},
                 {"user", request.user},
                 {"result", request.result},
                 {"requestBytes", request.request_bytes},
                 {"responseBytes", request.response_bytes},
                 {"seconds", SecondsOf(request.took)},
                 {"ageSeconds", SecondsOf(now - row.last)},
                 {"count", row.count},
                 {"time", request.TimeText()},
                 {"cause", request.shares.front().Label()}});
  return object;
}

json BurstJson(const ClientTable::Burst& burst, Clock::time_point now) {
  const ClientTable::Row& row = burst.row;
  json object = SampleJson(row.sample);
  object.update({{"api", NameOf(row.api)},
                 {"user", row.user},
                 {"host", row.host},
                 {"requests", row.usage[kRequests]},
                 {"bytes", row.usage[kBytes]},
                 {"ageSeconds", SecondsOf(now - burst.ended)}});
  return object;
}

void AddBursts(const NamedReports& reports, json& top) {
  std::multimap<double, json, std::greater<>> by_weight;
  for (const auto& [member, report] : reports) {
    for (const json& row : report->at("bursts")) {
      const double weight =
          row.at("requests").get<double>() + row.at("bytes").get<double>() / kBytesPerRequest;
      by_weight.emplace(weight, row)->second["member"] = member;
    }
  }
  json& rows = top["bursts"] = json::array();
  for (auto& [weight, row] : by_weight) {
    if (rows.size() < kReportRows) rows.push_back(std::move(row));
  }
}

struct ClusterClient {
  json sample;
  double sample_rate = -1;  // of the member that it is from
  Rates rates{}, missing{};
  std::set<std::string> members;
  size_t best_rank = SIZE_MAX;
  double shares = 0;
};
using ClientName = std::tuple<std::string, std::string, std::string>;  // API, user and host
using ClientEntry = std::pair<ClientName, ClusterClient>;

// The leader by each measure comes before the second by any.
void SortByBestRank(std::vector<ClientEntry>& clients, const Rates& total) {
  for (size_t i = 0; i < kMeasures; ++i) {
    std::ranges::stable_sort(clients, std::greater(),
                             [i](const ClientEntry& each) { return each.second.rates[i]; });
    for (size_t rank = 0; rank < clients.size() && clients[rank].second.rates[i] > 0; ++rank) {
      ClusterClient& client = clients[rank].second;
      client.best_rank = std::min(client.best_rank, rank);
      // One controller has most watches of a healthy cluster.
      client.shares += client.rates[i] / total[i] / (i == kWatches ? 4 : 1);
    }
  }
  std::ranges::stable_sort(clients, {}, [](const ClientEntry& each) {
    return std::pair(each.second.best_rank, -each.second.shares);
  });
}

json ClientJson(const ClientName& name, const ClusterClient& client) {
  json object = RatesJson(client.rates);
  object.update(client.sample);
  object.update({{"api", std::get<0>(name)},
                 {"user", std::get<1>(name)},
                 {"host", std::get<2>(name)},
                 {"members", client.members},
                 {"estimated", json::array()}});
  for (size_t i = 0; i < kMeasures; ++i) {
    const bool is_measured = i != kCpuNanoseconds || std::get<0>(name) != NameOf(Api::kEtcd);
    if (!is_measured) object[kRateNames[i]] = nullptr;
    if (is_measured && client.missing[i] > client.rates[i] / 100)
      object["estimated"].push_back(kRateNames[i]);
  }
  return object;
}

void AddClients(const NamedReports& reports, json& top) {
  std::map<ClientName, ClusterClient> by_name;
  Rates others{};
  for (const auto& [member, report] : reports) {
    AddRates(others, report->at("others").get<Rates>());
    for (const json& row : report->at("clients")) {
      ClusterClient& client = by_name[row.at("name").get<ClientName>()];
      const auto rates = row.at("rates").get<Rates>();
      AddRates(client.rates, rates);
      AddRates(client.missing, row.at("missing").get<Rates>());
      client.members.insert(member);
      if (rates[kBytes] <= client.sample_rate) continue;
      client.sample = row.at("sample");
      client.sample_rate = rates[kBytes];
    }
  }
  std::vector<ClientEntry> clients(by_name.begin(), by_name.end());
  Rates total = others;
  for (auto& [name, client] : clients) {
    AddRates(total, client.rates);
    for (const auto& [member, report] : reports) {
      if (!client.members.contains(member))
        AddRates(client.missing, report->at("unlisted").get<Rates>());
    }
  }
  SortByBestRank(clients, total);
  json& rows = top["clients"] = json::array();
  for (const auto& [name, client] : clients) {
    if (rows.size() < kReportRows) {
      rows.push_back(ClientJson(name, client));
    } else {
      AddRates(others, client.rates);
    }
  }
  top["otherClients"] = RatesJson(others);
}

}  // namespace

json MemberReport(Activity& activity, double seconds, Clock::time_point now) {
  const ClientTable::Busiest busiest = activity.clients().Read(kReportRows);
  json report = {{"others", RatesOf(busiest.others, seconds)},
                 {"unlisted", RatesOf(busiest.unlisted, seconds)},
                 {"clients", json::array()},
                 {"bursts", json::array()},
                 {"slowRequests", json::array()},
                 {"delays", json::array()}};
  for (const ClientTable::Row& row : busiest.rows) {
    report["clients"].push_back({{"name", json::array({NameOf(row.api), row.user, row.host})},
                                 {"rates", RatesOf(row.usage, seconds)},
                                 {"missing", RatesOf(row.missing, seconds)},
                                 {"sample", SampleJson(row.sample)}});
  }
  for (const ClientTable::Burst& burst : activity.clients().Bursts(kReportRows))
    report["bursts"].push_back(BurstJson(burst, now));
  for (const SlowRequests::Row& row : activity.slow_requests().Rows(now)) {
    json& added = report["slowRequests"].emplace_back(SlowJson(row, now));
    added["estimated"] = json::array();
    if (activity.HasSampledSince(now - SlowRequests::kKept)) added["estimated"].push_back("count");
  }
  KeepSlowest(report["slowRequests"]);
  for (const SlowRequests::Trouble& trouble : activity.slow_requests().Troubles(now)) {
    report["delays"].push_back({{"cause", trouble.longest.Label()},
                                {"count", trouble.count},
                                {"longestSeconds", SecondsOf(trouble.longest.time)}});
  }
  return report;
}

void AddClusterTables(const NamedReports& reports, json& top) {
  AddClients(reports, top);
  AddBursts(reports, top);
  for (const char* table : {"slowRequests", "delays"}) {
    json& rows = top[table] = json::array();
    for (const auto& [member, report] : reports) {
      for (const json& row : report->at(table)) rows.emplace_back(row)["member"] = member;
    }
  }
  KeepSlowest(top["slowRequests"]);
}

}  // namespace pintle::server::activity
