// FakeCluster: a FakeApi and its store, with short ways to change them, and to run history and undo
// on them. Objects are named as ReferenceOfPath takes them, and given as JSON text.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/undo/apply/clock.h"
#include "server/undo/apply/console.h"
#include "server/undo/history/history.h"
#include "tests/unit/server/undo/fake_api.h"

namespace pintle::server::undo {

struct UndoResult {
  absl::Status status;
  // Each row as "ACTION LABEL: NOTE" with its conflicts, then the warnings, the error and the
  // summary.
  std::string text;
  bool is_done = false;
  int64_t writes = 0;  // revisions that it has made
};

class FakeCluster final : public Console, public Clock {
 public:
  FakeCluster();

  // The author of the following writes. Returns the ID of the command, if there is a session.
  std::string As(std::string_view user, std::string_view session = "");
  void AsEtcdClient(std::string_view certificate);

  void Create(std::string_view path, std::string_view json = "{}", std::string_view owner = "");
  // These three wait for the controllers, unless `controllers_lag`.
  void Patch(std::string_view path, std::string_view json);
  void Delete(std::string_view path, std::string_view policy = "Background");
  void DeleteKeys(const std::string& prefix);
  void Settle();
  // Creates the CRD of `kind`, and returns its path.
  std::string Define(std::string_view kind);
  // Creates the Helm release "web". Returns its paths, in the order in which Helm deletes them.
  std::vector<std::string> Install(const std::string& name_space);
  void Uninstall(const std::vector<std::string>& release);
  // Writes the record of a revision as Helm does before it deploys it, and returns its path.
  std::string BeginDeploying(const std::string& name_space, int revision, std::string_view status);
  void SetHelmStatus(std::string_view record, std::string_view status);

  nlohmann::json Get(std::string_view path);
  bool Has(std::string_view path) { return !Get(path).is_null(); }
  // A string as it is, and anything else as JSON.
  std::string Field(std::string_view path, std::string_view field);
  int64_t revision() const { return store.revision(); }

  // `words`: as on the command line, with values after "=". Besides the real flags,
  // --backup=REVISION and --behind=REVISION choose a past that ends there, and --part=N the keys of
  // a part.
  UndoResult Undo(std::string_view words);
  HistoryListing History(std::string_view words);

  void Warn(const std::string& text) override;
  void ShowProgress(const std::string& text) override { Warn(text); }
  bool IsInterrupted() override { return interrupt_at != INT64_MAX && revision() >= interrupt_at; }
  absl::Time Now() override { return absl::UnixEpoch() + slept; }
  // Controllers catch up meanwhile.
  void Sleep(absl::Duration duration) override;

  FakeStore store;
  FakeApi api{store};
  bool controllers_lag = false;
  int64_t interrupt_at = INT64_MAX;  // a revision
  absl::Duration slept;

 private:
  base::Mutex mutex_;
  std::string printed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::undo
