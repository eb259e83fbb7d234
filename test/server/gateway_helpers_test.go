package server_test

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"kith.example/actors/cluster/health"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/socket"
	"kith.example/internal/cli"
	"kith.example/internal/server"
	"kith.example/internal/server/servertest"
)

// testGateway is a running gateway, with one node of its cluster that issues tokens.
type testGateway struct {
	*server.Gateway
	node *testServer
}

func (s *testServer) inviteGateways(t *testing.T) (i adminapi.Invitation) {
	t.Helper()
	var out bytes.Buffer
	must(t, (&cli.ClusterInviteCmd{
		ClusterFlags: cli.ClusterFlags{AdminFlags: s.adminFlags(), JSON: true},
		Listen:       servertest.UniqueAddr(),
		Gateway:      true,
	}).Execute(&out))
	must(t, json.Unmarshal(out.Bytes(), &i))
	return i
}

// startGateway starts a gateway as `kith gateway` does. Its data directory does not exist.
func (s *testServer) startGateway(t *testing.T, name string, i adminapi.Invitation, set ...string) *testGateway {
	t.Helper()
	return s.startGatewayIn(t, filepath.Join(t.TempDir(), "unused"), name, i, set...)
}

func (s *testServer) startGatewayIn(t *testing.T, dir, name string, i adminapi.Invitation, set ...string) *testGateway {
	t.Helper()
	cfg := servertest.Config(t, dir, append(set, "cluster.name="+name, "cluster.join="+i.Join)...)
	started, err := server.NewGateway(cfg, slog.New(slog.DiscardHandler))
	must(t, err)
	g := &testGateway{started, s}
	t.Cleanup(func() { g.close(t) })
	ctx, cancel := context.WithTimeout(t.Context(), servertest.Timeout)
	defer cancel()
	must(t, g.Start(ctx))
	return g
}

func (g *testGateway) close(t *testing.T) {
	select {
	case <-g.Draining:
	default:
		ctx, cancel := context.WithTimeout(context.Background(), servertest.Timeout)
		defer cancel()
		must(t, g.Stop(ctx))
	}
}

func (g *testGateway) httpURL() string { return "http://" + g.Socket.Addr(socket.HTTP).String() }

func (g *testGateway) connect(t *testing.T, user, device string) *tcpDevice {
	t.Helper()
	return dialDevice(t, g.Socket, g.node.DeviceToken(t, user, device, time.Hour), nil)
}

func (g *testGateway) clientFor(t *testing.T, user string) httpClient {
	return httpClient{t, g.httpURL(), g.node.clientFor(t, user).headers}
}

// feed returns the name of the node that the gateway subscribes to, as reported to s, or "".
func (g *testGateway) feed(s *testServer) string {
	all := s.Host.Status().Gateways
	if i := slices.IndexFunc(all, func(o health.GatewayStatus) bool { return o.Name == g.Cluster.Name() && o.Ready }); i >= 0 {
		return all[i].Feed
	}
	return ""
}
