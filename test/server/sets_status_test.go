package server_test

import (
	"bytes"
	"io"
	"regexp"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

func TestSetsStatus_CommandsReachOtherSets(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	b.addLearner(t, "c")
	shows := func(pattern string) {
		t.Helper()
		servertest.Eventually(t, "the status shows "+pattern, func() bool { return regexp.MustCompile(pattern).MatchString(a.clusterStatus()) })
	}
	shows(`(?s)\n0 +0-31 +ready +a .*\n32 +32-63 +ready +b .*\nc +32 +learner +ready`)
	check := cli.ClusterCheckCmd{ClusterFlags: a.clusterFlags()}
	servertest.Eventually(t, "both sets are compared", func() bool {
		var out bytes.Buffer
		return check.Execute(&out) == nil && out.String() == "The stores of a are equal.\nThe stores of b, c are equal.\n"
	})
	servertest.Eventually(t, "set 32 confirms its leader", func() bool { return a.Host.TransferLeadership("b") == nil })
	servertest.Eventually(t, "c is removed", func() bool {
		_ = a.Host.Remove("c") // The status shows the result.
		return !strings.Contains(b.clusterStatus(), "learner")
	})
	b.Close(t)
	shows("Set 32 has lost its majority")
}

func TestClusterStatus_ExplainsGatewayAddress(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	var status cli.ClusterStatusCmd
	status.Addr = a.startGateway(t, "g", a.inviteGateways(t)).InternalPort.Addr().String()
	servertest.WantError(t, "the status", status.Execute(io.Discard), "is a gateway; run this command on a node")
}
