package cli

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/gateway/client/transport"
	"kith.example/internal/chatexport"
	"kith.example/internal/config"
	"kith.example/internal/importer"
)

// ImportCmd imports chat history from another service.
type ImportCmd struct {
	Path string `arg:"" help:"The export: a file, a directory or a ZIP file."`

	Format        string   `enum:",jsonl,telegram,whatsapp,slack" default:"" placeholder:"NAME" help:"The export's format: jsonl, telegram, whatsapp or slack. Default: detect it."`
	DryRun        bool     `name:"dry-run" help:"List the chats, the authors and what would be skipped. Needs no server."`
	Owner         string   `placeholder:"USER" help:"Owner of the groups: an @username or a user ID. Slack and JSON Lines exports keep the owners that they name, and a private chat goes to one of its mapped members."`
	User          []string `sep:"none" placeholder:"AUTHOR=USER" help:"Attribute an author's messages to an @username or a user ID. AUTHOR is an ID or a name from --dry-run. Can be repeated."`
	UsersFile     string   `name:"users-file" placeholder:"FILE" help:"File with one AUTHOR=USER on each line."`
	CreateUsers   bool     `name:"create-users" help:"Create a user for each active, unmapped person in a Slack export. Only if your backend signs users in."`
	Recreate      bool     `help:"Import the groups that were deleted since an earlier run again, as new groups."`
	SharedHistory bool     `name:"shared-history" help:"State that a Telegram supergroup showed its history to new members, so that late joiners read all of it."`
	DateOrder     string   `name:"date-order" enum:",dmy,mdy,ymd" default:"" placeholder:"ORDER" help:"Order of day, month and year in a WhatsApp export: dmy, mdy or ymd. Default: infer it."`
	TimeZone      string   `name:"time-zone" placeholder:"ZONE" help:"Time zone of times that have none, such as Europe/Berlin. Default: this machine's."`
	Report        string   `placeholder:"FILE" help:"Write every skipped item and warning to this file, as JSON Lines."`
	JSON          bool     `name:"json" help:"Print the result as one line of JSON."`

	File    string   `name:"config" short:"c" placeholder:"FILE" help:"Server configuration file, used to find the address and data directory. Default: $$KITH_CONFIG, or /etc/kith/kith.toml if nothing else selects a server."`
	DataDir string   `name:"data-dir" placeholder:"DIR" help:"Server data directory (data_dir; default: data)."`
	Set     []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Override a configuration setting. Can be repeated."`
	Addr    string   `placeholder:"URL" help:"Server URL, such as https://chat.example.com. Default: the configured local address."`
	Tenant  string   `placeholder:"NAME" help:"Tenant to import into, without a key in $$KITH_TOKEN. Default: the only configured tenant."`

	// Key overrides KITH_TOKEN. It is not a flag because command lines are visible to every user on the machine.
	Key string `kong:"-"`
}

// Help returns the detailed help for `kith import`.
func (ImportCmd) Help() string {
	return `Examples:

  kith import ChatExport_2025-03-04 --dry-run
  kith import ChatExport_2025-03-04 --owner @ann_lee --user user1001=@ann_lee --user 'Bob Stone=@bob_stone'
  kith import 'WhatsApp Chat - Family.zip' --user 'Ann Lee=@ann_lee' --time-zone Europe/Berlin
  kith import slack.zip --owner @ann_lee --users-file users.txt --report skipped.jsonl
  KITH_TOKEN=$KEY kith import history.jsonl --addr https://chat.example.com

On the server's machine, the command creates a temporary server key. Elsewhere, set KITH_TOKEN to a key with the
scopes write and users. To resume an import, run the same command again. It creates no duplicates.

The exit code is 4 if the server stopped the import, for example at a full quota, and 1 if a chat or a user could
not be imported, no message is valid, or the rest of a file was not read. Other skipped items do not change it.`
}

const (
	// importKeyTTL limits the life of the temporary key, in case the command is killed before it can revoke the key.
	importKeyTTL = 24 * time.Hour
	// maxUsersFileBytes limits --users-file. It has room for 100,000 authors.
	maxUsersFileBytes = 16 << 20
	// importGCPercent favors memory over CPU time, because the command shares a machine with the server and waits for it.
	importGCPercent = 50
)

// AfterApply implements a Kong hook that selects the installed server by default.
func (c *ImportCmd) AfterApply() error {
	if c.Addr == "" {
		c.File = selectConfigFile(config.Flags{File: c.File, DataDir: c.DataDir, Set: c.Set}, systemConfigFile)
	}
	return nil
}

// Run implements `kith import`.
func (c *ImportCmd) Run() error {
	debug.SetGCPercent(importGCPercent)
	var in io.Reader
	if onTerminal(os.Stdin) && onTerminal(os.Stderr) {
		in = os.Stdin
	}
	return c.Execute(context.Background(), in, os.Stdout, os.Stderr)
}

// Execute is like Run, but takes its inputs and outputs as arguments. It asks no questions if in is nil.
func (c *ImportCmd) Execute(ctx context.Context, in io.Reader, out, status io.Writer) (err error) {
	users, err := c.userMap()
	if err != nil {
		return err
	}
	opts := importer.Options{Owner: c.Owner, Users: users, Recreate: c.Recreate}
	if err := c.prepareUsers(ctx, &opts, status); err != nil {
		return err
	}
	export, err := c.open(opts.Users, in, status)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, export.Close()) }()
	if names := export.AmbiguousNames(); len(names) > 0 && !c.DryRun {
		return usage(fmt.Sprintf("several authors are named %q; map them by the IDs that --dry-run lists", names[0]))
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()

	shown := newImportProgress(status, export)
	opts.OnProgress = shown.show
	run := importer.Inspect
	if !c.DryRun {
		run = importer.Run
		revoke, err := c.connect(&opts, status)
		if err != nil {
			return err
		}
		defer revoke()
	}
	if c.Report != "" {
		report, createErr := os.OpenFile(c.Report, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
		if createErr != nil {
			return fmt.Errorf("create the report: %w", createErr)
		}
		defer func() { err = errors.Join(err, report.Close()) }()
		opts.OnIssue = func(issue importer.Issue) error { return printJSON(report, issue) }
	}
	summary, err := run(ctx, export, opts)
	shown.clear()
	return errors.Join(c.outcome(summary, err), c.print(out, summary))
}

// userMap returns the authors and users of --users-file and --user.
func (c *ImportCmd) userMap() (map[string]string, error) {
	var lines []string
	if c.UsersFile != "" {
		file, err := os.Open(c.UsersFile)
		if err != nil {
			return nil, err
		}
		text, err := io.ReadAll(io.LimitReader(file, maxUsersFileBytes+1))
		if err := errors.Join(err, file.Close()); err != nil {
			return nil, err
		}
		if len(text) > maxUsersFileBytes {
			return nil, usage(fmt.Sprintf("%s is larger than %d bytes", c.UsersFile, maxUsersFileBytes))
		}
		lines = strings.Split(strings.TrimPrefix(string(text), "\uFEFF"), "\n")
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.TrimSpace(line) == "" })
	}
	users := map[string]string{}
	for _, line := range append(lines, c.User...) {
		i := strings.LastIndex(line, "=") // A name can contain "=".
		author := strings.TrimSpace(line[:max(i, 0)])
		user := strings.TrimSpace(line[i+1:])
		if author == "" || !entity.ValidUserID(user) {
			return nil, usage(fmt.Sprintf("invalid mapping %q; use AUTHOR=USER, such as 'Ann Lee=@ann_lee'", line))
		}
		users[author] = user
	}
	return users, nil
}

// prepareUsers resolves usernames, and rejects --create-users if nobody could sign in as those users. It uses a key
// of its own, so that none exists while open waits for an answer.
func (c *ImportCmd) prepareUsers(ctx context.Context, opts *importer.Options, status io.Writer) error {
	hasUsernames := importer.IsUsername(opts.Owner) || slices.ContainsFunc(slices.Collect(maps.Values(opts.Users)), importer.IsUsername)
	if c.DryRun || !hasUsernames && !c.CreateUsers {
		return nil
	}
	revoke, err := c.connect(opts, status)
	if err != nil {
		return err
	}
	defer revoke()
	if c.CreateUsers {
		builtIn, err := importer.HasBuiltInSignIn(ctx, *opts)
		if err != nil {
			return err
		}
		if builtIn {
			return usage("--create-users would create accounts that nobody can sign in to, because this tenant uses the built-in sign-in; " +
				"map existing users with --user, and let the others join and claim their names")
		}
	}
	return importer.ResolveUsernames(ctx, opts)
}

// open opens the export, and asks for the order of its dates if necessary.
func (c *ImportCmd) open(users map[string]string, in io.Reader, status io.Writer) (*chatexport.Export, error) {
	zone, err := time.LoadLocation(cmp.Or(c.TimeZone, "Local"))
	if err != nil {
		return nil, usage(fmt.Sprintf("unknown --time-zone %q; use a name such as Europe/Berlin or UTC", c.TimeZone))
	}
	opts := chatexport.Options{
		Format:        c.Format,
		DateOrder:     c.DateOrder,
		TimeZone:      zone,
		Users:         users,
		CreateUsers:   c.CreateUsers,
		SharedHistory: c.SharedHistory,
	}
	export, err := chatexport.Open(c.Path, opts)
	if !errors.Is(err, chatexport.ErrAmbiguousDateOrder) {
		return export, err
	}
	const choices = "03/04/25 is April 3 with dmy, and March 4 with mdy"
	if in == nil {
		return nil, usage(fmt.Sprintf("%v; pass --date-order: %s", err, choices))
	}
	p := prompter{in: bufio.NewScanner(in), out: status}
	p.ask(&opts.DateOrder, question{
		flag:  "date-order",
		label: "Date order",
		help:  "The dates in this export are ambiguous. " + choices + ".",
		valid: func(answer string) bool { return slices.Contains([]string{"dmy", "mdy", "ymd"}, answer) },
	})
	if p.err != nil {
		return nil, p.err
	}
	return chatexport.Open(c.Path, opts)
}

// connect sets the server's URL and key. Without a key, it creates one, which revoke revokes.
func (c *ImportCmd) connect(opts *importer.Options, status io.Writer) (revoke func(), err error) {
	flags := ClientFlags{File: c.File, DataDir: c.DataDir, Set: c.Set, Addr: c.Addr}
	address, err := flags.address("http")
	if err != nil {
		return nil, err
	}
	if address.Scheme != "http" && address.Scheme != "https" {
		return nil, usage(fmt.Sprintf("invalid --addr %s; the scheme must be http or https", c.Addr))
	}
	opts.URL = address.String()
	opts.Key = cmp.Or(c.Key, os.Getenv(config.EnvToken))
	switch _, _, isKey := auth.ParseServerKey(opts.Key); {
	case opts.Key != "" && !isKey:
		return nil, usage(config.EnvToken + " is not a server key; unset it, or create a key with: kith key create import --scope write,users")
	case opts.Key != "" && c.Tenant != "":
		return nil, usage("--tenant cannot be used with " + config.EnvToken + ", because a key has its own tenant")
	case opts.Key != "":
		return func() {}, nil
	}
	cfg, err := flags.cfg()
	if err != nil {
		return nil, err
	}
	socket, running := runningSocket(cfg)
	if !running {
		return nil, fmt.Errorf("no server is running with data directory %s; start one, or pass --addr and set %s to a server key",
			cfg.DataDir, config.EnvToken)
	}
	name := "kith-import-" + strings.ToLower(rand.Text()[:6])
	create := adminapi.KeysRequest{Tenant: c.Tenant, Create: name, Scopes: []string{"write", "users"}, Seconds: uint32(importKeyTTL.Seconds())}
	var created adminapi.Keys
	if err := callSocket(socket, "/admin/keys", create, &created); err != nil {
		return nil, fmt.Errorf("create a server key: %w", err)
	}
	opts.Key = created.Key
	return func() {
		if err := callSocket(socket, "/admin/keys", adminapi.KeysRequest{Tenant: c.Tenant, Revoke: name}, new(adminapi.Keys)); err != nil {
			fmt.Fprintf(status, "kith: the temporary key %s was not revoked, and expires within a day: %v\n", name, err)
		}
	}, nil
}

// outcome returns the command's error, which says how to continue.
func (c *ImportCmd) outcome(summary *importer.Summary, err error) error {
	rejected, isRejected := errors.AsType[*transport.Error](err)
	isInvalid := func(r *importer.Reason) bool { return r.First.Reason == chatexport.ReasonInvalidRecord }
	switch {
	case err == nil && summary.UnreadFiles > 0:
		return errors.New("a file of the export is damaged or truncated, so its rest was not read; export again")
	case err == nil && len(summary.Chats) > 0 && !slices.ContainsFunc(summary.Chats, func(chat *importer.Chat) bool { return !chat.IsSkipped() }):
		return errors.New("every chat is private, and has no mapped member who could read all of it; map one with --user, such as --user 'Ann Lee=@ann_lee'")
	case err == nil && summary.Messages == 0 && slices.ContainsFunc(summary.Reasons, isInvalid):
		return errors.New("the export has no valid message; see the reasons above")
	case c.DryRun:
		return err
	case importer.IsQuota(err):
		return codedError{fmt.Errorf("the import stopped at a quota (%s): %w\nRaise the quota or wait until it resets, and run the same command again to resume",
			rejected.Reason, err), exitRefused}
	case isRejected:
		return codedError{fmt.Errorf("the import stopped (%s): %w\nRun the same command again to resume", rejected.Reason, err), exitRefused}
	case err != nil:
		return fmt.Errorf("the import stopped: %w\nRun the same command again to resume", err)
	case slices.ContainsFunc(summary.Chats, func(chat *importer.Chat) bool { return chat.Error == "user_not_found" }):
		return errors.New("some chats could not be imported, because a user ID does not exist; write a username with an @, such as @ann_lee")
	case summary.Failures > 0:
		return errors.New("some chats or users could not be imported; fix the causes, and run the same command again")
	}
	return nil
}
