package server_test

import (
	"fmt"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/server/servertest"
)

// startTwoSets starts two replica sets of one node each: a is set 0, and b is set 32.
func startTwoSets(t *testing.T, settings ...string) (a, b *testServer) {
	t.Helper()
	a = startNode(t, t.TempDir(), "a", settings...)
	return a, a.splitOff(t, "b", settings...)
}

// splitOff moves half of a one-node replica set's shards to a new node.
func (s *testServer) splitOff(t *testing.T, name string, settings ...string) *testServer {
	t.Helper()
	learner := s.addLearner(t, name, settings...)
	s.splitOnto(t, learner)
	return learner
}

func (s *testServer) addLearner(t *testing.T, name string, settings ...string) *testServer {
	t.Helper()
	return startNode(t, t.TempDir(), name, append(s.invite(t), settings...)...).awaitReady(t)
}

// splitOnto splits the node's replica set as soon as the learners have caught up.
func (s *testServer) splitOnto(t *testing.T, learners ...*testServer) {
	t.Helper()
	var names []string
	for _, l := range learners {
		names = append(names, l.Config.Cluster.Name)
	}
	var err error
	servertest.Eventually(t, "the learners have caught up", func() bool {
		err = s.Host.Split(s.Host.Owned().First, names)
		return err == nil || entity.Public(err).Reason != "learner_not_ready"
	})
	must(t, err)
}

// userIn returns a user ID that starts with prefix and belongs to a replica set's first shard, so that it
// belongs to that set before and after any further split.
func (s *testServer) userIn(t *testing.T, set uint16, prefix string) string {
	t.Helper()
	tenant, _ := s.Host.Tenant("demo")
	for i := 0; ; i++ {
		if user := fmt.Sprint(prefix, i); entity.User(tenant, user).Shard() == set {
			return user
		}
	}
}

// awaitOutage waits until the node treats another replica set as unavailable.
func (s *testServer) awaitOutage(t *testing.T, set uint16) {
	t.Helper()
	servertest.Eventually(t, "the set is unavailable", func() bool { return !s.Host.OtherSets.Available(set) })
}

func (l *tcpDevice) sync(t *testing.T, token string) *pb.SyncResponse {
	t.Helper()
	var synced pb.SyncResponse
	must(t, l.Call(t.Context(), "Dialogs.Sync", &pb.SyncRequest{Token: token}, &synced))
	return &synced
}
