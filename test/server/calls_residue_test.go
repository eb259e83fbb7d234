package server_test

import (
	"net"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/gateway/turnclient"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
)

const (
	canarySDP         = "a=ice-pwd:canaryxpasswordq"
	canaryCandidateIP = "203.0.113.77"   // appears in the SDP
	canarySourceIP    = "127.201.66.155" // the devices connect to the relay from this address
	canaryMedia       = "canaryxaudioq"
)

func TestCalls_ServerKeepsNoSDPOrAddress(t *testing.T) {
	t.Parallel()
	s, logs := startLoggingNode(t)
	wantNoCallResidue(t, logs, s)
}

func TestCalls_ClusterKeepsNoSDPOrAddress(t *testing.T) {
	t.Parallel()
	nodes, logs := startLoggingCluster(t)
	wantNoCallResidue(t, logs, nodes...)
}

// wantNoCallResidue makes a call between the first and the last node, and then searches all files. There is no
// purge, so the search also finds rows that were deleted when the call ended.
func wantNoCallResidue(t *testing.T, logs string, nodes ...*testServer) {
	s := nodes[0]
	direct := s.OpenDirect(t)
	s.SendText(t, "ann", direct, plainText)
	s.SendText(t, "bob", direct, plainText)
	s.Log.Debug("the search must find this line", "text", plainText)
	conversation, _ := direct.Int64() // The ID is always an integer.

	ann := s.joinCanaryCall(t, "ann", uint64(conversation))
	bob := nodes[len(nodes)-1].joinCanaryCall(t, "bob", uint64(conversation))
	ann.sendCanaries(t, bob)
	bob.sendCanaries(t, ann)
	ann.provokeErrors(t)
	must(t, ann.Call(t.Context(), "Calls.Leave", &pb.LeaveCallRequest{ConversationId: ann.conversation, CallId: ann.call}, &pb.LeaveCallResponse{}))
	s.AwaitSettled()
	if len(nodes) > 1 {
		s.wantEqualStores(t, len(nodes))
	}

	dirs := []string{logs}
	wantInFiles(t, logs, plainText)
	for _, node := range slices.Backward(nodes) {
		node.Close(t)
		wantInFiles(t, filepath.Join(node.Dir, datadir.Store), plainText)
		dirs = append(dirs, node.Dir)
		if len(nodes) > 1 {
			wantInFiles(t, filepath.Join(node.Dir, nodedir.Folder, "log"), plainText)
		}
	}
	secrets := withBase64(canarySDP, canaryCandidateIP, canarySourceIP, canaryMedia)
	secrets = append(secrets, string(net.ParseIP(canarySourceIP).To4()))
	for _, dir := range dirs {
		if found := findInFiles(t, dir, secrets...); len(found) > 0 {
			t.Errorf("found %q, want nothing from the call", found)
		}
	}
}

// A canaryCaller is a device that has joined a call and has a relayed address.
type canaryCaller struct {
	*tcpDevice
	server             *testServer
	conversation, call uint64
	participant        uint32
	iceServers         []*pb.IceServer
	relay              *turnclient.Conn
}

func (s *testServer) joinCanaryCall(t *testing.T, user string, conversation uint64) canaryCaller {
	t.Helper()
	device := s.connect(t, user, "phone")
	joined := &pb.JoinCallResponse{}
	servers := &pb.CallServersResponse{}
	must(t, device.Call(t.Context(), "Calls.Join", &pb.JoinCallRequest{ConversationId: conversation}, joined))
	req := &pb.CallServersRequest{ConversationId: conversation, CallId: joined.Call.CallId}
	must(t, client.PostProto(t.Context(), s.HTTPURL(), s.DeviceToken(t, user, "phone", time.Hour), "Calls.Servers", req, servers))
	relay, err := turnclient.Allocate(servers.IceServers, canarySourceIP)
	must(t, err)
	t.Cleanup(relay.Release)
	return canaryCaller{device, s, conversation, req.CallId, joined.ParticipantId, servers.IceServers, relay}
}

func (c canaryCaller) offer(to uint32) *pb.SignalCallRequest {
	sdp := "v=0\r\nc=IN IP4 " + canaryCandidateIP + "\r\n" + canarySDP + "\r\n"
	return &pb.SignalCallRequest{ConversationId: c.conversation, CallId: c.call, To: to, N: 1, Body: sdp}
}

// sendCanaries delivers an offer and a relayed packet to peer.
func (c canaryCaller) sendCanaries(t *testing.T, peer canaryCaller) {
	t.Helper()
	offer := c.offer(peer.participant)
	must(t, c.Call(t.Context(), "Calls.Signal", offer, &pb.SignalCallResponse{}))
	wantContains(t, "the signal", nextEvent[pb.CallSignaled](t, peer.server, peer.signals).Body, offer.Body)

	must(t, peer.relay.Permit(c.relay.LocalAddr()))
	_, err := c.relay.WriteTo([]byte(canaryMedia), peer.relay.LocalAddr())
	must(t, err)
	must(t, peer.relay.SetReadDeadline(time.Now().Add(servertest.Timeout)))
	packet := make([]byte, len(canaryMedia))
	_, _, err = peer.relay.ReadFrom(packet)
	must(t, err)
	wantContains(t, "the relayed packet", string(packet), canaryMedia)
}

// provokeErrors makes invalid requests, which are the most likely to be logged.
func (c canaryCaller) provokeErrors(t *testing.T) {
	t.Helper()
	offer := c.offer(c.participant)
	offer.CallId++
	if c.Call(t.Context(), "Calls.Signal", offer, &pb.SignalCallResponse{}) == nil {
		t.Error("the server accepted a signal for another call")
	}
	_, _ = c.relay.WriteTo([]byte(canaryMedia), &net.UDPAddr{IP: net.ParseIP(canaryCandidateIP), Port: 5000}) // The relay may reject or drop it.
	for _, s := range c.iceServers {
		s.Credential = "wrong"
	}
	if _, err := turnclient.Allocate(c.iceServers, canarySourceIP); err == nil {
		t.Error("the relay accepted a wrong password")
	}
}
