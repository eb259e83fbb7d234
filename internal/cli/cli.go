// Package cli implements the kith command line, with one file per subcommand.
package cli

import (
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"

	"github.com/alecthomas/kong"
	"github.com/willabides/kongplete"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/internal/server"
)

// commandLine declares the top-level commands.
type commandLine struct {
	Init    InitCmd    `cmd:"" help:"Set up a public server: ask a few questions, and write its configuration. With --join, set up a node or a gateway."`
	Doctor  DoctorCmd  `cmd:"" help:"Check a running server's TLS, proxy, mail, push, relay, keys and backups."`
	Policy  PolicyCmd  `cmd:"" help:"Check a running server against the privacy policy of its profile."`
	Serve   ServeCmd   `cmd:"" help:"Run a server."`
	Gateway GatewayCmd `cmd:"" help:"Run a stateless gateway, which holds client connections for a cluster."`
	Dev     DevCmd     `cmd:"" help:"Run a development server with simulated users."`
	Token   TokenCmd   `cmd:"" help:"Issue a user token. Run this on the server's machine."`
	Key     KeyCmd     `cmd:"" help:"Manage server keys (API keys for your backend)."`
	Bot     BotCmd     `cmd:"" help:"Create, list and delete bots, and issue their tokens."`
	Import  ImportCmd  `cmd:"" help:"Import chat history from Telegram, WhatsApp, Slack or a JSON Lines file."`
	Feed    FeedCmd    `cmd:"" help:"Replay an IRC log into a group and verify the resulting history."`
	Load    LoadCmd    `cmd:"" passthrough:"" help:"Run load tests and verify message delivery."`

	User        UserCmd        `cmd:"" help:"Find, invite, suspend and sign out users, and reset their access."`
	Tenant      TenantCmd      `cmd:"" help:"Create, change, suspend and delete tenants without a restart."`
	Console     ConsoleCmd     `cmd:"" help:"Print a sign-in link for the web console."`
	Top         TopCmd         `cmd:"" help:"Show live server statistics."`
	Examples    ExamplesCmd    `cmd:"" help:"Print ready-to-run API examples for curl and JavaScript."`
	Call        CallCmd        `cmd:"" help:"Call an API method, or list the available methods."`
	Tail        TailCmd        `cmd:"" help:"Stream events from one conversation or the whole server."`
	Config      ConfigCmd      `cmd:"" help:"Create, validate and show the configuration."`
	Verify      VerifyCmd      `cmd:"" help:"Check a store or backup for corruption and inconsistencies."`
	Rows        RowsCmd        `cmd:"" help:"Print the stored rows of a user or conversation."`
	Export      ExportCmd      `cmd:"" help:"Export a user's data to a ZIP file."`
	Backup      BackupsCmd     `cmd:"" help:"Create, list and delete backups."`
	Restore     RestoreCmd     `cmd:"" help:"Restore a backup into a new data directory."`
	Encryption  EncryptionCmd  `cmd:"" help:"Inspect encryption at rest, and change its keys."`
	Cluster     ClusterCmd     `cmd:"" help:"Add, inspect and remove cluster nodes and gateways."`
	Files       FilesCmd       `cmd:"" help:"Check uploaded files, free their space, or move them to S3."`
	Search      SearchCmd      `cmd:"" help:"Inspect or rebuild the search index."`
	Erase       EraseCmd       `cmd:"" help:"Permanently delete a user and their data."`
	DeadLetters DeadLettersCmd `cmd:"" name:"deadletters" help:"List and replay commands and webhook events that could not be delivered."`
	Staff       StaffCmd       `cmd:"" help:"Give users staff roles, such as moderator."`
	Audit       AuditCmd       `cmd:"" help:"Read and verify the audit log."`
	Clock       ClockCmd       `cmd:"" help:"Show the server's clock, or accept a system clock change."`
	Mark        MarkCmd        `cmd:"" help:"Mark a user as verified, staff, scam or fake."`
	Geo         GeoCmd         `cmd:"" help:"Build area maps for the people nearby feature."`
	Completion  CompletionCmd  `cmd:"" help:"Generate a shell completion script."`
	About       VersionCmd     `cmd:"" name:"version" help:"Print the version, commit and store format."`

	Version kong.VersionFlag `help:"Print the version."`
}

// Exit codes. A storage fault exits with storage.ExitFault (3), and package loadtest/exit defines
// additional codes for `kith load`.
const (
	exitError = 1 // the command failed
	exitUsage = 2 // the command line is invalid

	exitRefused = 4 // the server rejected the request
	exitRemoved = 5 // the node was removed from its cluster and should not be restarted

	exitNoProgram = 6 // kith-load is missing or cannot be run
)

// Main runs the command line with the built-in features plus more. On error, it exits the process with a
// nonzero status.
func Main(more ...entity.Feature) {
	completeLoad()
	if build, ok := debug.ReadBuildInfo(); ok && build.Main.Sum != "" { // Only `go install PATH@VERSION` records a sum.
		server.Version = strings.TrimPrefix(build.Main.Version, "v")
	}
	server.Features = slices.Concat(feature.All, more)
	Run(new(commandLine), os.Args[1:], ExitCode)
}

// Run parses args with a kong grammar, and runs the selected command. If the command fails, Run prints the error
// and exits the process with exitCode(err).
func Run(grammar any, args []string, exitCode func(error) int) {
	disableCoreDumps()
	parser := kong.Must(grammar,
		kong.Name("kith"),
		kong.Description("A self-hosted server for social messengers."),
		kong.UsageOnError(),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
		kong.Vars{"version": server.Version},
	)
	kongplete.Complete(parser, methodPredictor) // Exits if the shell requested completions.
	if len(args) > 0 && args[0] == "help" {
		args = append(args[1:], "--help")
	}
	ctx, err := parser.Parse(args)
	if err != nil {
		parser.Errorf("%s", err)
		os.Exit(exitUsage)
	}
	if err := ctx.Run(); err != nil {
		fmt.Fprintln(os.Stderr, "kith:", err)
		os.Exit(exitCode(err))
	}
}

// disableCoreDumps keeps a crash from writing keys and messages to disk. Linux ignores the size limit if dumps
// are piped to a program, so the filter excludes all memory as well. PR_SET_DUMPABLE would also lock out
// profilers and monitoring tools.
func disableCoreDumps() {
	_ = syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{})  // Lowering a limit is always allowed.
	_ = os.WriteFile("/proc/self/coredump_filter", []byte("0"), 0) // Some sandboxes lack this file.
}
