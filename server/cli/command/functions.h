// The functions of the table of commands. Each is in a *_command.cc beside its procedure.
#pragma once

#include "server/cli/command/context.h"

namespace pintle::server::cli {

CommandFunction StatusCommand, TopCommand, MemberJoinCommand, MemberRemoveCommand,
    MemberMoveCommand, MemberRecoverCommand, MemberResumeCommand, MemberStartEmptyCommand,
    MemberRunCommand;
CommandFunction ClusterCommand, TokenGenerateCommand, TokenCreateCommand, TokenListCommand,
    TokenRevokeCommand;
CommandFunction CertsCommand, KubeconfigCommand, NodeJoinCommand, WebUiCommand;
CommandFunction SnapshotSaveCommand, SnapshotStatusCommand, SnapshotDecryptCommand,
    SnapshotRestoreCommand;
CommandFunction ArchiveListCommand, ArchiveVerifyCommand, ArchiveExportCommand, ArchiveServeCommand;
CommandFunction HistoryCommand, UndoCommand, SalvageCommand;
CommandFunction InspectWalCommand, InspectStoreCommand, InspectSnapshotCommand;
CommandFunction MigrateCommand, RollbackCommand;
CommandFunction UpgradeCheckCommand, UpgradeHoldCommand, UpgradeFinishCommand;
CommandFunction ChartKeyringCommand, ChartRestoreCommand, ChartStopCommand;
CommandFunction ControllersCommand, EnvtestCommand;

}  // namespace pintle::server::cli
