package cli

import (
	"strings"
	"testing"
)

func TestClusterInvite_WarnsOfSingleServerSettings(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tls.domains=chat.example.com", "tls.acme_directory=https://127.0.0.1:1/directory")
	got := outputOf(t, &ClusterInviteCmd{ClusterFlags: ClusterFlags{AdminFlags: s.adminFlags()}, Listen: "127.0.0.1:0"})
	for _, want := range []string{"warning: tls.domains does not work in a cluster", "warning: cluster.listen is not set"} {
		if !strings.Contains(got, want) {
			t.Errorf("kith cluster invite printed %q, want %q", got, want)
		}
	}
}
