// The kinds of findings. Code and scripts tell findings apart by these, never by their text, so
// neither a name nor a topic may change once it is released.
#pragma once

#include <string_view>

namespace pintle::server::health {

struct FindingKind {
  std::string_view name;
  std::string_view topic;  // groups related kinds; a label of the metric pintle_health_findings

  // The store's or a disk's, which `pintle top` can explain.
  bool is_about_space() const { return topic == "space"; }
  // Where the backups are kept, which says nothing about the cluster itself.
  bool is_about_backup_location() const { return topic == "offsite"; }

  friend bool operator==(const FindingKind&, const FindingKind&) = default;
};

namespace kinds {

inline constexpr FindingKind kNoQuorum{"NoQuorum", "quorum"};
inline constexpr FindingKind kWritesStalled{"WritesStalled", "quorum"};
inline constexpr FindingKind kNoResponse{"NoResponse", "quorum"};
inline constexpr FindingKind kMemberDisplaced{"MemberDisplaced", "member"};
inline constexpr FindingKind kMemberUnstarted{"MemberUnstarted", "member"};
inline constexpr FindingKind kMemberUnreachable{"MemberUnreachable", "member"};
inline constexpr FindingKind kMemberJoining{"MemberJoining", "member"};
inline constexpr FindingKind kMemberUnexamined{"MemberUnexamined", "member"};
inline constexpr FindingKind kMemberRepairing{"MemberRepairing", "member"};
inline constexpr FindingKind kMemberLeaderless{"MemberLeaderless", "member"};
inline constexpr FindingKind kMemberStarting{"MemberStarting", "member"};
inline constexpr FindingKind kMemberLagging{"MemberLagging", "member"};
inline constexpr FindingKind kMemberMoved{"MemberMoved", "member"};
inline constexpr FindingKind kMemberCopied{"MemberCopied", "member"};
inline constexpr FindingKind kMemberYielded{"MemberYielded", "member"};
inline constexpr FindingKind kMemberStalled{"MemberStalled", "member"};
inline constexpr FindingKind kNotAMember{"NotAMember", "member"};
inline constexpr FindingKind kDiskFull{"DiskFull", "space"};
inline constexpr FindingKind kStoreFull{"StoreFull", "space"};
inline constexpr FindingKind kStoreNearlyFull{"StoreNearlyFull", "space"};
inline constexpr FindingKind kKindGrowing{"KindGrowing", "space"};
inline constexpr FindingKind kKindBlocked{"KindBlocked", "space"};
inline constexpr FindingKind kBudgetNearlyFull{"BudgetNearlyFull", "space"};
inline constexpr FindingKind kDiskNearlyFull{"DiskNearlyFull", "space"};
inline constexpr FindingKind kDiskHangs{"DiskHangs", "disk"};
inline constexpr FindingKind kDiskSlow{"DiskSlow", "latency"};
inline constexpr FindingKind kRequestsDelayed{"RequestsDelayed", "latency"};
inline constexpr FindingKind kLinkBroken{"LinkBroken", "link"};
inline constexpr FindingKind kLinksFragile{"LinksFragile", "link"};
inline constexpr FindingKind kMemberCloned{"MemberCloned", "clone"};
inline constexpr FindingKind kDataDiffers{"DataDiffers", "corruption"};
inline constexpr FindingKind kCheckOverdue{"CheckOverdue", "corruption"};
inline constexpr FindingKind kStoreDamaged{"StoreDamaged", "corruption"};
inline constexpr FindingKind kHistoryDiverged{"HistoryDiverged", "timeline"};
inline constexpr FindingKind kClusterSplit{"ClusterSplit", "timeline"};
inline constexpr FindingKind kRestorePending{"RestorePending", "timeline"};
inline constexpr FindingKind kRestoresDiffer{"RestoresDiffer", "timeline"};
inline constexpr FindingKind kTimelinesMet{"TimelinesMet", "timeline"};
inline constexpr FindingKind kDataSetAside{"DataSetAside", "set-aside"};
inline constexpr FindingKind kSettingIgnored{"SettingIgnored", "settings"};
inline constexpr FindingKind kForcedNewCluster{"ForcedNewCluster", "settings"};
inline constexpr FindingKind kSettingDiffers{"SettingDiffers", "settings"};
inline constexpr FindingKind kReleasesDiffer{"ReleasesDiffer", "release"};
inline constexpr FindingKind kReleaseTooOld{"ReleaseTooOld", "release"};
inline constexpr FindingKind kLevelHeld{"LevelHeld", "release"};
inline constexpr FindingKind kKeyMissing{"KeyMissing", "encryption"};
inline constexpr FindingKind kKeysDiffer{"KeysDiffer", "encryption"};
inline constexpr FindingKind kObjectsUnreadable{"ObjectsUnreadable", "encryption"};
inline constexpr FindingKind kEncryptionOff{"EncryptionOff", "encryption"};
inline constexpr FindingKind kObjectsInPlaintext{"ObjectsInPlaintext", "encryption"};
inline constexpr FindingKind kRotationsDiffer{"RotationsDiffer", "rotation"};
inline constexpr FindingKind kRotationUnfinished{"RotationUnfinished", "rotation"};
inline constexpr FindingKind kNoBackup{"NoBackup", "backup"};
inline constexpr FindingKind kBackupOld{"BackupOld", "backup"};
inline constexpr FindingKind kBackupFailed{"BackupFailed", "backup"};
inline constexpr FindingKind kArchiveFailing{"ArchiveFailing", "archive"};
inline constexpr FindingKind kRetentionFailing{"RetentionFailing", "archive"};
inline constexpr FindingKind kArchiveBehind{"ArchiveBehind", "archive"};
inline constexpr FindingKind kArchiveGap{"ArchiveGap", "archive"};
inline constexpr FindingKind kArchiveShared{"ArchiveShared", "archive"};
inline constexpr FindingKind kArchiveUnchecked{"ArchiveUnchecked", "archive"};
inline constexpr FindingKind kArchiveAhead{"ArchiveAhead", "archive"};
inline constexpr FindingKind kNoArchive{"NoArchive", "offsite"};
inline constexpr FindingKind kArchiveLocal{"ArchiveLocal", "offsite"};
inline constexpr FindingKind kArchiveUnencrypted{"ArchiveUnencrypted", "offsite"};
inline constexpr FindingKind kReadFailed{"ReadFailed", "client"};
inline constexpr FindingKind kWriteUntried{"WriteUntried", "untried"};
inline constexpr FindingKind kReadUntried{"ReadUntried", "untried"};
inline constexpr FindingKind kCertificateExpiring{"CertificateExpiring", "certificate"};
inline constexpr FindingKind kClientCertificateExpiring{"ClientCertificateExpiring", "certificate"};

// The checks before a migration, each of which also reports a success.
inline constexpr FindingKind kAccessCheck{"AccessCheck", "access"};
inline constexpr FindingKind kDiskCheck{"DiskCheck", "disk"};
inline constexpr FindingKind kFilesCheck{"FilesCheck", "files"};
inline constexpr FindingKind kFlagsCheck{"FlagsCheck", "flags"};
inline constexpr FindingKind kHealthCheck{"HealthCheck", "health"};
inline constexpr FindingKind kLoginCheck{"LoginCheck", "login"};
inline constexpr FindingKind kMembersCheck{"MembersCheck", "members"};
inline constexpr FindingKind kObjectsCheck{"ObjectsCheck", "objects"};
inline constexpr FindingKind kPauseCheck{"PauseCheck", "pause"};
inline constexpr FindingKind kProcessCheck{"ProcessCheck", "process"};
inline constexpr FindingKind kQuotaCheck{"QuotaCheck", "quota"};
inline constexpr FindingKind kReleaseCheck{"ReleaseCheck", "release"};
inline constexpr FindingKind kServiceCheck{"ServiceCheck", "service"};
inline constexpr FindingKind kToolsCheck{"ToolsCheck", "tools"};
inline constexpr FindingKind kTrialCheck{"TrialCheck", "trial"};
inline constexpr FindingKind kV2Check{"V2Check", "v2"};
inline constexpr FindingKind kVersionCheck{"VersionCheck", "version"};

}  // namespace kinds
}  // namespace pintle::server::health
