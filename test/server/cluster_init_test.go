package server_test

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/nodedir"
	"kith.example/internal/cli"
	"kith.example/internal/config"
	"kith.example/internal/server"
	"kith.example/internal/server/servertest"
	"kith.example/storage/keyring"
)

// startInviter starts node "a" from a configuration file with an encryption key next to it.
func startInviter(t *testing.T) *testServer {
	t.Helper()
	flags := servertest.Flags(t.TempDir(), "cluster.name=a", "cluster.founder=a", "cluster.listen="+servertest.UniqueAddr(), "tenants.demo.profile=bench")
	flags.File = servertest.ConfigFile(t, `link_secret = "`+strings.Repeat("s", 32)+`"`)
	key := filepath.Join(filepath.Dir(flags.File), "encryption.key")
	must(t, keyring.MakeKeyFile(key))
	flags.Set = append(flags.Set, "encryption.holders.main.file="+key)
	return startConfigured(t, flags)
}

// startConfigured starts a node as `kith serve` does.
func startConfigured(t *testing.T, flags config.Flags) *testServer {
	t.Helper()
	cfg, err := config.Load(flags, nil)
	must(t, err)
	must(t, server.Prepare(t.Context(), cfg, slog.New(slog.DiscardHandler)))
	s, err := servertest.Start(t, cfg)
	must(t, err)
	s.ConfigFlags = flags
	return &testServer{s}
}

// printedInvitations returns the invitations in the commands that kith cluster invite prints.
func (s *testServer) printedInvitations(t *testing.T, c cli.ClusterInviteCmd) (all []string) {
	t.Helper()
	var out strings.Builder
	c.AdminFlags = s.adminFlags()
	must(t, c.Execute(&out))
	for _, match := range regexp.MustCompile(`sudo kith init --join (\S+)\n`).FindAllStringSubmatch(out.String(), -1) {
		all = append(all, match[1])
	}
	return all
}

// initJoin runs kith init --join in dir, and returns the path of the configuration.
func initJoin(dir, name, invitation string) (string, error) {
	c := cli.InitCmd{File: filepath.Join(dir, "etc", "kith.toml"), DataDir: filepath.Join(dir, "data")}
	c.JoinFlags = cli.JoinFlags{Join: invitation, Name: name, Address: strings.TrimSuffix(servertest.UniqueAddr(), ":0")}
	return c.File, c.Execute(nil, io.Discard)
}

func wantDoctor(t *testing.T, flags cli.AdminFlags, check, want string) {
	t.Helper()
	var out strings.Builder
	defer func() {
		if t.Failed() {
			t.Log(out.String())
		}
	}()
	servertest.Eventually(t, "kith doctor prints "+want, func() bool {
		out.Reset()
		err := (&cli.DoctorCmd{AdminFlags: flags, Checks: []string{check}}).Execute(&out)
		return strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) && (err != nil) == strings.HasPrefix(want, "failed")
	})
}

func TestInitJoin_FormsClusterWithOneKey(t *testing.T) {
	t.Parallel()
	a := startInviter(t)
	all := []*testServer{a}
	for i, invitation := range a.printedInvitations(t, cli.ClusterInviteCmd{Count: 2}) {
		file, err := initJoin(t.TempDir(), string(rune('b'+i)), invitation)
		must(t, err)
		all = append(all, startConfigured(t, config.Flags{File: file}))
	}
	awaitHealthy(t, all...)
	if warnings := a.Host.Status().Warnings; len(warnings) > 0 {
		t.Errorf("warnings = %q, want none", warnings)
	}
	own := a.Config.Encryption.Holders["main"].File
	copied := all[2].Config.Encryption.Holders["main"].File
	if own == copied || string(servertest.ReadFile(t, copied)) != string(servertest.ReadFile(t, own)) {
		t.Errorf("%s is not a copy of %s", copied, own)
	}
}

func TestInitJoin_LeavesNothingAfterError(t *testing.T) {
	t.Parallel()
	a := startInviter(t)
	invitations := a.printedInvitations(t, cli.ClusterInviteCmd{Count: 2})
	used := invitations[0]
	valid := invitations[1]
	startNode(t, t.TempDir(), "b", "cluster.listen="+servertest.UniqueAddr(), "cluster.join="+used)
	revoked := a.inviteGateways(t)
	must(t, a.Host.RevokeGatewayInvitation(revoked.ID))
	must(t, a.Host.CatchUp())
	wantError := func(name, invitation, want string) {
		t.Helper()
		dir := t.TempDir()
		_, err := initJoin(dir, name, invitation)
		servertest.WantError(t, "kith init --join", err, want)
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("%s: %s was left behind", want, left[0].Name())
		}
	}
	wantError("c", "10.0.0.1:8004", "not an invitation")
	wantError("c", valid[:40], "incomplete or mistyped")
	wantError("c", used, "expired or was already used")
	wantError("c", revoked.Join, "was revoked")
	wantError("a", valid, "a node named a is running")
	wantError("no name", valid, "cluster.name must be")

	dir := t.TempDir()
	must(t, keyring.MakeKeyFile(filepath.Join(dir, "etc", "encryption.key")))
	file, err := initJoin(dir, "c", valid)
	servertest.WantError(t, "another key", err, "differs from the cluster's file")
	if left, _ := os.ReadDir(filepath.Dir(file)); len(left) != 1 {
		t.Errorf("files = %v, want only the existing key", left)
	}
	a.Close(t)
	wantError("c", valid, "cannot reach the node")
}

func TestInitJoin_GivesKeyToOneMachine(t *testing.T) {
	t.Parallel()
	a := startInviter(t)
	invitation := a.printedInvitations(t, cli.ClusterInviteCmd{})[0]
	const claimed = "already used by another machine"
	_, err := initJoin(t.TempDir(), "b", invitation)
	must(t, err)

	dir := t.TempDir()
	_, err = initJoin(dir, "c", invitation)
	servertest.WantError(t, "another name", err, claimed)
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("the second machine has received %s", left[0].Name())
	}
	_, _, err = nodedir.RequestSetup(t.Context(), membership.Settings{Name: "b", Join: []string{invitation}}, "another machine")
	servertest.WantError(t, "another machine", err, claimed)
	_, err = servertest.StartNode(t, t.TempDir(), "c", "cluster.listen="+servertest.UniqueAddr(), "cluster.join="+invitation)
	servertest.WantError(t, "joining under another name", err, claimed)

	file, err := initJoin(t.TempDir(), "b", invitation) // The first machine can repeat the command.
	must(t, err)
	startConfigured(t, config.Flags{File: file}).awaitReady(t)
	var log strings.Builder
	list := cli.AuditListCmd{Limit: 10}
	list.AdminFlags = a.adminFlags()
	list.Server = true
	must(t, list.Execute(&log))
	if got := regexp.MustCompile(`cluster.keys_sent.* b at 127\.`).FindAllString(log.String(), -1); len(got) != 2 {
		t.Errorf("the audit log has %d of 2 fetches:\n%s", len(got), &log)
	}
}

func TestInitJoin_RejectsExpiredInvitation(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	invitation := a.printedInvitations(t, cli.ClusterInviteCmd{Listen: servertest.UniqueAddr()})[0]
	a.Close(t)
	startServerLater(t, a.Dir, 61*time.Minute, "cluster.name=a").awaitReady(t)
	_, err := initJoin(t.TempDir(), "b", invitation)
	servertest.WantError(t, "kith init --join", err, "has expired")
}

func TestDoctor_FailsForSetWithoutMajority(t *testing.T) {
	t.Parallel()
	a := startInviter(t)
	b := a.splitOff(t, "b")
	i := a.inviteGateways(t)
	file, err := initJoin(t.TempDir(), "g", i.Join)
	must(t, err)
	g := a.startGateway(t, "g", i)
	onGateway := cli.AdminFlags{File: file, Addr: g.InternalPort.Addr().String()}
	wantDoctor(t, onGateway, "server", "ok server The gateway is ready")
	wantDoctor(t, onGateway, "keys", "skipped keys")
	b.Close(t)
	wantDoctor(t, a.adminFlags(), "server", "failed server Set 32 has lost its majority, so the users and chats of shards 32-63 are unavailable. Fix: Start its nodes (b)")
	wantDoctor(t, onGateway, "server", "failed server Some users and chats are unavailable: the gateway cannot reach the leader of set 32.")
	g.close(t)
	wantDoctor(t, onGateway, "server", "failed server Cannot reach the gateway")
}
