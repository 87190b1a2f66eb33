#include "server/cli/commands.h"

#include "server/cli/command/functions.h"

namespace pintle::server::cli {
namespace {

constexpr int kOnCluster = kFindsMember | kAnyMember | kByKeyring;
constexpr int kOnFiles = kFindsMember | kMayBeStopped;
constexpr int kAsClient = kUsesTls | kLogsIn | kHasEndpoint;
constexpr int kMembership = kFindsMember | kUsesTls | kMakesChanges;
constexpr int kMigration = kFindsMember | kAsClient | kMakesChanges | kBadInputFails;
constexpr char kInspectStatuses[] = "0 intact, 1 corrupt or unreadable, 2 usage error";

constexpr Command kCommands[] = {
    {.summary = "Cluster commands"},
    {"status", StatusCommand, kOnCluster | kAsClient,
     "Show the cluster's health, and what to do about problems",
     "\n--json\n--endpoints https://10.0.0.1:2379 --cacert ca.crt --cert me.crt --key me.key",
     "It shows each member's state, release, lag and size, the alarms, and this machine's free\n"
     "space and certificates. It needs no quorum. It tries a write that changes nothing, and a\n"
     "read through each member; with etcd authentication, the reads need --user.\n"
     "With --endpoints, it needs only the client ports, and skips this machine's files.",
     "0 healthy or only warnings, 1 a problem or failure, 2 usage error"},
    {"top", TopCommand, kOnCluster | kAsClient | kBadInputFails,
     "Show who loads the cluster, what fills it, and why requests are slow",
     "\n--once --rows 20\n--json",
     "On a terminal it refreshes until Ctrl-C. Rates cover the last 15 to 30 seconds, and slow\n"
     "requests the last five minutes. A ~ marks an estimate. It needs no quorum, except for a\n"
     "password: with etcd authentication, only root may see it."},
    {"cluster", nullptr, 0, "Create a cluster on this machine, or join one", "",
     "Each command can be repeated. On a member, it changes nothing."},
    {"cluster create", ClusterCommand, kMembership | kMayBeStopped | kLogsIn | kMayLoseData,
     "Create a cluster, and print the command that joins another machine",
     "--role store --archive s3://backups/production\n"
     "10.0.0.1 10.0.0.2 10.0.0.3 --token-file token --role control-plane --archive /mnt/archive",
     "With the same list and token, it can run on all machines in any order. The first in the "
     "list\n"
     "waits until all others have said that they have no data. If they have a cluster, it joins."},
    {"cluster join", ClusterCommand, kMembership | kMayBeStopped | kLogsIn | kMayLoseData,
     "Fetch the cluster's keyring and settings, and make this machine a member",
     "10.0.0.1 --token-file token",
     "It replaces a member that had this machine's address or name, unless that responds."},
    {"token", nullptr, 0, "Generate, create, list or revoke the tokens with which machines join",
     "", "A token gives full control of the cluster."},
    {"token generate", TokenGenerateCommand, 0, "Print a new token, which no cluster accepts yet",
     ">token"},
    {"token create", TokenCreateCommand, kOnCluster | kMembership | kLogsIn,
     "Have the cluster accept a token, and print the command that joins a machine",
     "--ttl 1h\n--token-file token"},
    {"token list", TokenListCommand, kOnCluster | kUsesTls | kLogsIn,
     "Show the tokens' IDs, and when they expire"},
    {"token revoke", TokenRevokeCommand, kOnCluster | kMembership | kLogsIn, "Revoke a token",
     "3f9a1c2e\n--all"},
    {"member", nullptr, 0, "Add, replace or remove a member; recover from quorum loss", "",
     "Each command checks before it acts, and can be repeated after an interruption."},
    {"member add", MemberJoinCommand,
     kMembership | kMayBeStopped | kLogsIn | kHasEndpoint | kMayLoseData,
     "Make this machine a member", "m4=10.0.0.4",
     "The machine needs a member's /etc/pintle. `pintle cluster join` also fetches that."},
    {"member replace", MemberJoinCommand,
     kMembership | kMayBeStopped | kLogsIn | kHasEndpoint | kMayLoseData,
     "Make this machine a member in place of a lost one", "\nm4=10.0.0.4\nm3 m4=10.0.0.4"},
    {"member remove", MemberRemoveCommand, kMembership | kByKeyring | kLogsIn | kMayLoseData,
     "Remove a member from the cluster", "m3"},
    {"member move", MemberMoveCommand, kMembership | kMayBeStopped,
     "Give this machine's member another address or name", "10.0.1.1"},
    {"member recover", MemberRecoverCommand, kMembership | kMayBeStopped | kMayLoseData,
     "After quorum loss, continue with this machine's member alone", "--dry-run",
     "Writes that only the other members have are lost. If they can come back, start them "
     "instead."},
    {"member resume", MemberResumeCommand, kMembership | kMayBeStopped,
     "After two timelines have met, choose that of this machine's member", "--dry-run"},
    {"member start-empty", MemberStartEmptyCommand, kMembership | kMayBeStopped,
     "Found an empty cluster without waiting for the other members or the archive", "--dry-run"},
    {"member run", MemberRunCommand, kServes,
     "Run a member with etcd's flags, and replace it first if its data is lost",
     "--config-file /etc/pintle/pintle.yaml"},

    {.summary = "Access commands"},
    {"certs", CertsCommand, 0, "Create keyrings and certificates for members and users",
     "m1=10.0.0.1 m2=10.0.0.2 m3=10.0.0.3,db3.example.com\n"
     "--keyring m1.keyring m4=10.0.0.4\n"
     "--keyring m1.keyring --etcd-client backup\n"
     "--keyring m1.keyring --user jane --group dev\n"
     "--keyring m1.keyring --upstream-controllers --out /etc/kubernetes\n"
     "--keyring m3.keyring --small-member --out m3\n"
     "--keyring m1.keyring --rotate=start --out 1 m1=10.0.0.1 m2=10.0.0.2\n"
     "--keyring 1/m1.keyring --rotate=switch --out 2\n"
     "--keyring 2/m1.keyring --rotate=finish --out 3",
     "Before the first start, create one keyring per member, with the addresses at which it is\n"
     "reached. Copy each to its machine, and start the member with --keyring. Keep the files\n"
     "secret: a keyring grants full control of the cluster. To lock out a lost machine, rotate\n"
     "the keys in three steps, each followed by a rolling restart (docs/certificates.md)."},
    {"kubeconfig", KubeconfigCommand, kOnCluster, "Print a kubeconfig for kubectl",
     ">admin.kubeconfig\n--keyring m1.keyring --user jane --group dev",
     "It has a newly issued client certificate, by default an administrator's."},
    {"join-command", NodeJoinCommand, kOnCluster | kMakesChanges,
     "Print the kubeadm command that joins a node", "--server https://api.example.com:6443",
     "Run that command as root on the node. This one creates a bootstrap token and, unless they\n"
     "exist, the ConfigMaps and roles that kubeadm reads. Upstream's kube-controller-manager must\n"
     "be running to sign the node's certificate (docs/nodes.md)."},
    {"web-ui", WebUiCommand, kOnCluster, "Print a sign-in link for the web UI",
     "\n--keyring m1.keyring --user jane --group dev",
     "The link works once, within a minute. It starts an eight-hour read-only session with the\n"
     "user's permissions, by default an administrator's."},

    {.summary = "Backup and repair commands"},
    {"snapshot", nullptr, 0, "Save, inspect and restore backups", "",
     "etcdctl and etcdutl read the same format, unless a backup is encrypted."},
    {"snapshot save", SnapshotSaveCommand,
     kOnCluster | kAsClient | kMakesChanges | kBadInputFails | kMayLoseData,
     "Save a member's snapshot to a file, to S3 or to the standard output",
     "backup.db\ns3://backups/daily/ --keep 14\n- >backup.db",
     "If ETCDCTL_ENDPOINTS names one member, it is the default for --endpoint."},
    {"snapshot status", SnapshotStatusCommand, kBadInputFails,
     "Show the hash, revision, key count and size of a snapshot file", "backup.db -w table"},
    {"snapshot decrypt", SnapshotDecryptCommand, kBadInputFails,
     "Write an encrypted backup in plaintext, as etcdutl needs it",
     "encrypted.db backup.db --archive-key-file archive.key"},
    {"snapshot restore", SnapshotRestoreCommand,
     kOnFiles | kMakesChanges | kBadInputFails | kMayLoseData,
     "Replace the data of this machine's member with a backup, or from an archive",
     "backup.db\n--at latest\nbackup.db --data-dir restored",
     "Stop all members first. Restore one with --alone, and run `pintle member add` on the "
     "others.\n"
     "To restore each member instead, give all the same file or revision: an age would differ."},
    {"archive", nullptr, 0, "List, verify, export or serve the archive of all writes", "",
     "A member keeps it with --archive. `pintle snapshot restore` restores it."},
    {"archive list", ArchiveListCommand, kFindsMember,
     "Show the times and revisions that can be restored", "--from s3://backups/production"},
    {"archive verify", ArchiveVerifyCommand, kFindsMember | kAsClient,
     "Read every file, restore the newest state and compare it with the cluster"},
    {"archive export", ArchiveExportCommand, kFindsMember | kMayLoseData,
     "Write a past state as a backup that etcd reads too", "--at 40m before.db"},
    {"archive serve", ArchiveServeCommand, kFindsMember | kMayLoseData | kServes,
     "Serve a past state or a backup to kubectl and etcdctl, read-only on loopback", "--at 2h"},
    {"history", HistoryCommand, kFindsMember, "Show what changed, and who changed it",
     "--since 1h\n--since 1h -n shop --by alice -o json\ndeployment/web -n shop\n--prefix /config/ "
     "--since 2h",
     "What controllers did in consequence is folded under its cause. For one object or key, it\n"
     "shows every version. For a prefix, or a type without --since, it shows the last change of "
     "each.",
     "0 success, 1 nothing found or failure, 2 usage error"},
    {"undo", UndoCommand, kFindsMember | kAsClient | kMakesChanges | kMayLoseData,
     "Reverse a command or a user's changes, or bring back deleted objects or keys",
     "3f9a1c2e\nnamespace/shop\n--by alice --since 10m\n--prefix /config/ --at 40m --overwrite",
     "It prints its plan first, and can be repeated after an interruption. It keeps other writes,\n"
     "except that --at with --overwrite replaces whole objects, and so all their later changes.\n"
     "KUBECONFIG and ETCDCTL_ENDPOINTS take precedence over this machine's member."},
    {"salvage", SalvageCommand, kOnFiles | kMayLoseData,
     "Write a backup of a stopped member whose files are damaged", "new.db --from last-night.db",
     "It takes unreadable records from the member's archive and from --from, and lists what stays\n"
     "lost. It changes none of the member's files, and copies the store to TMPDIR or /var/tmp.",
     "0 nothing is lost, 1 failure, 2 usage error, 3 saved, but something is lost"},
    {"inspect", nullptr, 0, "Inspect a member's WAL, store or snapshot files", "",
     "It only reads and takes no lock, so a running member's writes can look like corruption.",
     kInspectStatuses},
    {"inspect wal", InspectWalCommand, kOnFiles | kBadInputFails,
     "Show the WAL's segments and hard state, and the location and effect of any corruption",
     "/var/lib/pintle --entries", "", kInspectStatuses},
    {"inspect store", InspectStoreCommand, kOnFiles | kBadInputFails,
     "Show the store's counts, revision, Raft index and keys, and any corrupt keys",
     "/var/lib/pintle --prefix /registry/pods/", "", kInspectStatuses},
    {"inspect snapshot", InspectSnapshotCommand, kBadInputFails,
     "Show a snapshot file's records, leases and members, and any corrupt pages", "backup.db", "",
     kInspectStatuses},

    {.summary = "Migration commands"},
    {"migrate", MigrateCommand, kMigration | kMayLoseData, "Move a running etcd member to Pintle",
     "\n--api-server",
     "Run it as root on every member's machine; they switch together when all are ready. After an\n"
     "interruption, run it again."},
    {"migrate check", MigrateCommand, kMigration | kMayLoseData,
     "Rehearse the migration in scratch files, up to the switch", "--json", "",
     "0 go, 1 no go, 2 usage error"},
    {"migrate abort", MigrateCommand, kMigration, "Undo a migration that has not switched yet"},
    {"rollback", RollbackCommand, kMigration,
     "Convert a stopped member's data directory to etcd's format", "--data-dir /var/lib/etcd",
     "It keeps all writes. Stop all members first, then run it on each."},
    {"upgrade", nullptr, 0, "Check, hold or finish an upgrade to this release"},
    {"upgrade check", UpgradeCheckCommand, kFindsMember | kAnyMember | kBadInputFails,
     "List the settings, files and workloads that this release rejects or reads differently",
     "\n--kubeconfig admin.kubeconfig",
     "Run it with the new binary on every member's machine, before you restart that member. It "
     "only reads.",
     "0 none, 1 some or failure, 2 usage error"},
    {"upgrade hold", UpgradeHoldCommand, kOnCluster | kMembership | kLogsIn,
     "Keep the feature level, so that a rollback to the previous release stays possible",
     "\n--cancel",
     "Otherwise the level rises once all members have run this release together for 24 hours."},
    {"upgrade finish", UpgradeFinishCommand, kOnCluster | kMembership | kLogsIn,
     "Raise the feature level now, which ends the possibility of a rollback", "",
     "Every member must be connected, and run this release. It also cancels a hold."},

    {.summary = "Helm chart commands"},
    {"chart", nullptr, 0, "Steps that the Helm chart's pods run by themselves"},
    {"chart keyring", ChartKeyringCommand, kBadInputFails,
     "Create the Secret with a keyring, unless it exists",
     "store store-keyrings store-0.keyring -n default"},
    {"chart restore", ChartRestoreCommand, kMayLoseData | kServes,
     "Restore together with the other pods if that is due, then run the member", "--automatic",
     "PINTLE_RESTORE_ID names the request that --from and --at describe. It runs once."},
    {"chart stop", ChartStopCommand, kBadInputFails,
     "Before a pod stops, remove the members that the StatefulSet no longer has",
     "store -n default"},

    {.summary = "Controller commands"},
    {"controllers", ControllersCommand, kServes, "Run the controllers against a cluster's API",
     "--kubeconfig admin.kubeconfig --simulated-nodes 2",
     "They handle Deployments, ReplicaSets, scheduling, Service endpoints, PodDisruptionBudgets,\n"
     "garbage collection, namespaces and node lifecycle. Several instances may run; only the\n"
     "holder of the Lease kube-system/pintle-controllers is active."},
    {"envtest", EnvtestCommand, 0, "Print a KUBEBUILDER_ASSETS directory for controller tests",
     "--dir bin/envtest",
     "Its etcd and kube-apiserver are this binary: KUBEBUILDER_ASSETS=$(pintle envtest) go test\n"
     "With PINTLE_ENVTEST_CONTROLLERS=true, tests also get garbage collection, namespace\n"
     "deletion, and Deployments that become ready on a simulated node."},
};

}  // namespace

std::span<const Command> Commands() { return kCommands; }

}  // namespace pintle::server::cli
