package server_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/golang-jwt/jwt/v5"
	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/gateway/socket"
	"kith.example/internal/cli"
	"kith.example/internal/server"
	"kith.example/internal/server/servertest"
)

// dialAsGateway connects to a node with the key in a gateway's invitation, as an attacker who stole it would.
func (s *testServer) dialAsGateway(t *testing.T, invitation string) *grpc.ClientConn {
	decoded, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(invitation, "kith-gateway-"))
	must(t, err)
	key := ed25519.NewKeyFromSeed(decoded[32:64])
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	must(t, err)
	conn, err := grpc.NewClient(s.Host.Status().Nodes[0].Address, grpc.WithNoProxy(), grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{
		InsecureSkipVerify: true, Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, //nolint:gosec // The attacker trusts anybody.
	})))
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

// firstReply returns the error of a stream's first response.
func firstReply[S grpc.ClientStream](stream S, err error) error {
	if err != nil {
		return err
	}
	return stream.RecvMsg(&clusterpb.Empty{})
}

func TestGateway_KeyCannotActAsNode(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	conn := a.dialAsGateway(t, a.inviteGateways(t).Join)
	thief := clusterpb.NewClusterClient(conn)
	ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(t.Context(), "kith-router", "7"), servertest.Timeout)
	defer cancel()
	second := func(_ any, err error) error { return err }
	must(t, firstReply(thief.Feed(ctx)))
	for method, err := range map[string]error{
		"Raft":         firstReply(thief.Raft(ctx)),
		"Snapshot":     firstReply(thief.Snapshot(ctx, &clusterpb.SnapshotRequest{})),
		"Gossip":       firstReply(thief.Gossip(ctx)),
		"Tells":        firstReply(thief.Tells(ctx)),
		"GetObject":    firstReply(thief.GetObject(ctx, &clusterpb.GetObjectRequest{})),
		"PutObject":    firstReply(thief.PutObject(ctx)),
		"DeleteObject": second(thief.DeleteObject(ctx, &clusterpb.DeleteObjectRequest{})),
		"Join":         second(thief.Join(ctx, &clusterpb.JoinRequest{Id: 7, Name: "thief", Address: "127.0.0.1:1"})),
		"Invoke":       second(thief.Invoke(ctx, &clusterpb.InvokeRequest{Procedure: "replay", Json: []byte("{}")})),
		"Remove":       second(clusterpb.NewControlClient(conn).Remove(ctx, &clusterpb.NodeName{Name: "a"})),
	} {
		servertest.WantError(t, method, err, "this key cannot make this request")
	}
}

func TestGateway_CanCallOnlyAsUser(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	g := a.startGateway(t, "g", a.inviteGateways(t))
	tenant := a.Tenants.Named("demo").Number
	ann := entity.UserCaller(tenant, "ann", "phone")
	for _, test := range []struct {
		method string
		caller entity.Caller
	}{
		{"Accounts.Erase", ann}, {"Tenants.List", ann}, {"ServerKeys.Create", entity.Caller{Tenant: tenant}},
		{"Users.Create", entity.KeyCaller(tenant, "key", "")}, {"Dialogs.List", entity.KeyCaller(tenant, "key", "ann")},
		{"Dialogs.List", entity.UserCaller(tenant, "ann", "")}, {"Dialogs.List", entity.UserCaller(0, "ann", "phone")},
	} {
		m := a.Host.Registry.ByName(test.method)
		result := make(chan entity.Result, 1)
		g.Cluster.Submit(&entity.Call{Method: m, To: test.caller.Ref(), Caller: test.caller, Req: m.New()}, func(r entity.Result) { result <- r })
		if got := servertest.Receive(t, result).Err; got == nil || got.Reason != "not_for_gateways" {
			t.Errorf("%s as %+v: %v, want not_for_gateways", test.method, test.caller, got)
		}
	}
}

// The tokens that the server issues use HS256, so their key can sign as well as verify.
func TestGateway_ChecksTokensWithoutTheirSecret(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	key := a.clientSecret(t, "create acme --profile bench")
	invitation := a.inviteGateways(t)
	g := a.startGateway(t, "g", invitation, "max_unauthenticated=1")
	a.Post(t, "Users.Create", `{"user_id":"bob"}`, bearer(key)...).Want(t, 200, "")
	token := a.Post(t, "Users.Token", `{"user_id":"bob","device_id":"phone"}`, bearer(key)...).Want(t, 200, "").Field("access_token")
	bob := dialDevice(t, g.Socket, token, nil)
	for i := range 8 { // Each would evict bob if he still counted as unauthenticated.
		g.connect(t, fmt.Sprint("user", i), "phone")
	}
	must(t, bob.Call(t.Context(), "Dialogs.List", &pb.ListDialogsRequest{}, &pb.ListDialogsResponse{}))

	signed := token[:strings.LastIndexByte(token, '.')]
	for _, secret := range a.secretsSentToGateways(t, invitation.Join) {
		signature, err := jwt.SigningMethodHS256.Sign(signed, secret)
		must(t, err)
		forged := signed + "." + base64.RawURLEncoding.EncodeToString(signature)
		a.wantAccess(t, http.StatusUnauthorized, forged)
		_, err = client.Dial(t.Context(), client.Config{URL: "tcp://" + g.Socket.Addr(socket.Stream).String(), Token: forged})
		servertest.WantError(t, "a forged token", err, "signature is not valid")
	}
	a.runTenant(t, "suspend acme")
	servertest.Receive(t, bob.ended)
}

// secretsSentToGateways subscribes with an invitation's key, and returns the material of all HS256 keys.
func (s *testServer) secretsSentToGateways(t *testing.T, invitation string) (secrets [][]byte) {
	feed, err := clusterpb.NewClusterClient(s.dialAsGateway(t, invitation)).Feed(metadata.AppendToOutgoingContext(t.Context(), "kith-router", "7"))
	must(t, err)
	must(t, feed.Send(&clusterpb.Batch{Messages: []*clusterpb.Message{{Kind: &clusterpb.Message_Subscribe{Subscribe: &clusterpb.Subscribe{Id: 1}}}}}))
	for secrets == nil {
		batch, err := feed.Recv()
		must(t, err)
		for _, m := range batch.Messages {
			for _, text := range m.GetTenants().GetChanged() {
				var tenant struct {
					Keys []struct {
						Algorithm string
						Material  []byte
					}
				}
				must(t, json.Unmarshal(text, &tenant))
				for _, k := range tenant.Keys {
					if k.Algorithm == "HS256" {
						secrets = append(secrets, k.Material)
					}
				}
			}
		}
	}
	return secrets
}

func TestGateway_StatusWarnsIfInvitationLacksNodes(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	g := a.startGateway(t, "g", a.inviteGateways(t))
	warns := func() bool {
		return strings.Contains(strings.Join(a.Host.Status().Warnings, ""), "lacks the addresses")
	}
	servertest.Eventually(t, "the gateway is listed", func() bool { return g.feed(a) != "" })
	if warns() {
		t.Error("the invitation has the only node's address, but the status warns")
	}
	a.addTwoNodes(t)
	servertest.Eventually(t, "the status warns", warns)
}

func TestGateway_RevokedInvitationDisconnectsIt(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	old, replacement := a.inviteGateways(t), a.inviteGateways(t)
	revoked := a.startGateway(t, "old", old)
	kept := a.startGateway(t, "new", replacement)
	var status bytes.Buffer
	servertest.Eventually(t, "both gateways are listed", func() bool { return revoked.feed(a) != "" && kept.feed(a) != "" })
	_ = (&cli.ClusterStatusCmd{ClusterFlags: a.clusterFlags()}).Execute(&status) // One node cannot tolerate a failure.
	wantContains(t, "status", status.String(), "GATEWAY", old.ID, replacement.ID)

	revoke := cli.ClusterRevokeCmd{ClusterFlags: a.clusterFlags(), ID: old.ID}
	must(t, revoke.Execute(io.Discard))
	servertest.Eventually(t, "the revoked gateway is not ready", func() bool { return revoked.Cluster.Ready() != nil })
	servertest.WantError(t, "feed", firstReply(clusterpb.NewClusterClient(a.dialAsGateway(t, old.Join)).Feed(t.Context())), "may have been revoked")
	kept.connect(t, "ann", "phone")
	servertest.WantError(t, "revoking twice", revoke.Execute(io.Discard), "there is no gateway invitation")
}

func TestGateway_InvitationsAreNotInterchangeable(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	log := slog.New(slog.DiscardHandler)
	_, err := tryStartNode(t, t.TempDir(), "b", "cluster.join="+a.inviteGateways(t).Join)
	servertest.WantError(t, "a node with a gateway's invitation", err, "kith gateway")
	_, err = server.NewGateway(servertest.Config(t, t.TempDir(), a.invite(t)...), log)
	servertest.WantError(t, "a gateway with a node's invitation", err, "kith cluster invite --gateway")
}

func TestTracing_FollowsCommandFromGatewayToCommit(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex // guards exported
	exported := &collector.ExportTraceServiceRequest{}
	otlp := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		if err != nil || r.URL.Path != "/v1/traces" || (proto.UnmarshalOptions{Merge: true}).Unmarshal(body, exported) != nil {
			t.Errorf("the collector cannot read a request to %s", r.URL.Path)
		}
	}))
	t.Cleanup(otlp.Close)
	set := []string{"tracing.endpoint=" + otlp.URL, "tracing.sample_one_in=1"}
	a := startNode(t, t.TempDir(), "a", set...)
	g := a.startGateway(t, "g", a.inviteGateways(t), set...)
	id, _ := a.OpenDirect(t).Int64() // The ID is always an integer.
	must(t, g.connect(t, "ann", "canary-device").Call(t.Context(), "Messages.Send",
		&pb.SendRequest{ConversationId: uint64(id), Content: pb.TextContent("canary")}, &pb.SendResponse{}))

	servertest.Eventually(t, "the trace is complete", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return strings.Join(childSpans(exported, "Messages.Send"), " ") == "mailbox step commit"
	})
	mu.Lock()
	defer mu.Unlock()
	if text := exported.String(); strings.Contains(text, "canary") || strings.Contains(text, `"ann"`) {
		t.Errorf("a span identifies the user or the message: %s", text)
	}
}

// childSpans returns the names of all spans whose parent has the given name.
func childSpans(exported *collector.ExportTraceServiceRequest, name string) (children []string) {
	var all []*tracepb.Span
	for _, resource := range exported.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			all = append(all, scope.Spans...)
		}
	}
	for _, parent := range all {
		for _, span := range all {
			if parent.Name == name && bytes.Equal(span.ParentSpanId, parent.SpanId) && bytes.Equal(span.TraceId, parent.TraceId) {
				children = append(children, span.Name)
			}
		}
	}
	return children
}
