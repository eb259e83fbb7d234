package server_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/auth"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server"
	"kith.example/internal/server/servertest"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

func TestKeyring_StartWaitsForHolders(t *testing.T) {
	t.Parallel()
	internalAddr := servertest.FreeAddr(t)
	keys := t.TempDir()
	set := []string{"encryption.threshold=2"}
	for _, name := range []string{"nl", "ch", "safe"} {
		must(t, keyring.MakeKeyFile(filepath.Join(keys, name)))
		set = append(set, "encryption.holders."+name+".file="+filepath.Join(keys, name))
	}
	s := startServer(t, t.TempDir(), set...)
	id := s.OpenDirect(t)
	seq := s.SendText(t, "ann", id, "hello")
	s.Close(t)
	must(t, errors.Join(os.Remove(filepath.Join(keys, "ch")), os.Rename(filepath.Join(keys, "safe"), filepath.Join(keys, "away"))))

	cfg := servertest.Config(t, s.Dir, set...)
	_, err := servertest.Start(t, cfg)
	servertest.WantError(t, "a start that does not wait", err, "1 of 2")
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := server.AwaitKeyring(stopped, &cfg, s.Log); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled wait = %v, want context.Canceled", err)
	}

	cfg.Listen.Internal = internalAddr
	log := new(bytes.Buffer)
	done := make(chan error, 1)
	go func() { done <- server.AwaitKeyring(t.Context(), &cfg, slog.New(slog.NewTextHandler(log, nil))) }()
	var resp *http.Response
	servertest.Eventually(t, "/readyz answers", func() bool {
		resp, err = http.Get("http://" + internalAddr + "/readyz")
		return err == nil
	})
	servertest.ReadResponse(t, resp).Want(t, 503, "holder ch").Want(t, 503, "holder safe").WantNot(t, "holder nl")
	must(t, os.Rename(filepath.Join(keys, "away"), filepath.Join(keys, "safe")))
	must(t, servertest.Receive(t, done))
	if strings.Count(log.String(), "holder safe") != 1 {
		t.Errorf("log = %s, want the failed holders once", log)
	}
	again, err := servertest.Start(t, cfg)
	must(t, err)
	if got := again.History(t, id)[seq]; got != "hello" {
		t.Errorf("message = %q, want hello", got)
	}
	if _, err := os.Stat(cfg.DefaultKeyFile()); err == nil {
		t.Error("the default key file exists, although holders are configured")
	}
}

func TestKeyring_RunningServerSignsTokensWithoutHolders(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	must(t, os.Remove(s.Config.DefaultKeyFile()))
	s.Reload()
	if s.ReloadFailed.Load() {
		t.Error("a reload needs the key holder")
	}
	var out bytes.Buffer
	cmd := cli.TokenCmd{DataDir: s.Dir, User: "ann", Device: "cli", TTL: "1h"}
	must(t, cmd.Execute(&out, nil, time.Now()))
	if caller, _, refused := s.Verifier.Verify(strings.TrimSpace(out.String())); refused != nil || caller.User != "ann" {
		t.Errorf("caller = %+v (%v), want ann", caller, refused)
	}
	s.Close(t)
	servertest.WantError(t, "kith token without key or server", cmd.Execute(&out, nil, time.Now()), s.Config.DefaultKeyFile())
}

func TestKeyring_StartEncryptsPlainSigningKey(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := auth.OwnKeyPath(dir, "demo")
	must(t, auth.MakeOwnKey(nil, path))
	want := servertest.ReadFile(t, path)
	if got, err := startServer(t, dir).Config.Keyring.ReadSecret(path); !bytes.Equal(got, want) || !keyring.IsSealed(path) {
		t.Errorf("the key was replaced or is not encrypted (%v)", err)
	}
}

func TestKeyring_PlainClusterReplacesNodesOneByOne(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t, "encryption.enabled=false")
	id := a.OpenDirect(t)
	token := a.DeviceToken(t, "ann", "phone", 0)
	seq := a.SendText(t, "ann", id, "hello")
	nodes := []*testServer{a, b, c}
	seen := map[string]bool{}
	for i, old := range nodes {
		sender := nodes[(i+2)%3] // The sender is already encrypted, except in the first round.
		sender.makeLeader(t)
		holder := filepath.Join(datadir.Keys, sender.Config.Cluster.Name+".key")
		must(t, keyring.MakeKeyFile(filepath.Join(sender.Dir, holder)))
		old.Close(t)
		servertest.Eventually(t, "the old node is removed", func() bool { return sender.Host.Remove(old.Config.Cluster.Name) == nil })
		s := startNode(t, t.TempDir(), old.Config.Cluster.Name, sender.invite(t)...)
		nodes[i] = s
		awaitHealthy(t, nodes...)
		s.wantStoresAndSecretsEncrypted(t)
		if _, _, refused := s.Verifier.Verify(token); refused != nil || s.History(t, id)[seq] != "hello" {
			t.Errorf("node %d lacks the message or rejects an old token (%v)", i, refused)
		}
		if _, err := os.Stat(filepath.Join(s.Dir, holder)); err == nil {
			t.Errorf("node %d received a key holder's file", i)
		}
		seen[string(servertest.ReadFile(t, s.Config.DefaultKeyFile()))] = true
		seen[s.Config.Keyring.Active().ID.String()] = true
	}
	if len(seen) != 2*len(nodes) {
		t.Error("nodes share a key file or a data key")
	}
	nodes[0].wantEqualStores(t, 3)
}

func (s *testServer) wantStoresAndSecretsEncrypted(t *testing.T) {
	t.Helper()
	for _, name := range []string{"store", "index", "cluster/log"} {
		if is, err := storage.IsEncrypted(filepath.Join(s.Dir, name)); !is {
			t.Errorf("%s is not encrypted (%v)", name, err)
		}
	}
	for _, name := range []string{"keys/demo.key", "cluster/member.json"} {
		if !keyring.IsSealed(filepath.Join(s.Dir, name)) {
			t.Errorf("%s is not encrypted", name)
		}
	}
}
