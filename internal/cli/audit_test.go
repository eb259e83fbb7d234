package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

func (s *testServer) auditFlags() AuditFlags { return AuditFlags{AdminFlags: s.adminFlags()} }

// outputOf runs a command and returns its output.
func outputOf(t *testing.T, c interface{ Execute(io.Writer) error }) string {
	t.Helper()
	var out bytes.Buffer
	must(t, c.Execute(&out))
	return out.String()
}

// wantAuditLog compares the log's actions and details, oldest first.
func (s *testServer) wantAuditLog(t *testing.T, want ...string) {
	t.Helper()
	s.AwaitSettled()
	var page adminapi.AuditPage
	must(t, json.Unmarshal([]byte(outputOf(t, &AuditListCmd{AuditFlags: AuditFlags{AdminFlags: s.adminFlags(), JSON: true}, Limit: 100})), &page))
	var got []string
	for _, e := range slices.Backward(page.Entries) {
		got = append(got, strings.Fields(e.Actor)[0]+" "+e.Action+" "+e.Detail)
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("audit log = %q, want %q", got, want)
	}
}

func (s *testServer) issueToken(t *testing.T) {
	t.Helper()
	_, err := runToken(t, time.Now(), "ann", "--data-dir", s.Dir)
	must(t, err)
}

func (s *testServer) verifyAudit(checkpoint string) error {
	return (&AuditVerifyCmd{AuditFlags: s.auditFlags()}).Execute(strings.NewReader(checkpoint), io.Discard)
}

func TestAudit_RecordsOperatorCommands(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	s.issueToken(t)
	outputOf(t, &ExportCmd{AdminFlags: s.adminFlags(), User: "ann", Path: filepath.Join(t.TempDir(), "ann.zip"), Silent: true})
	if mine, err := s.Call("ann", "Audit.Mine", "{}"); !strings.Contains(mine, "user.token") || strings.Contains(mine, "user.export") {
		t.Errorf("Audit.Mine = %s, %v; want the token, but not the silent export", mine, err)
	}
	outputOf(t, &MarkCmd{AdminFlags: s.adminFlags(), User: "ann", Mark: "scam", Reason: "reports"})
	for _, req := range []adminapi.KeysRequest{{Create: "shop", Scopes: []string{"read"}}, {Revoke: "shop"}} {
		must(t, new(s.adminFlags()).call(t.Context(), "POST", "/admin/keys", req, new(any)))
	}
	must(t, (&EraseCmd{AdminFlags: s.adminFlags(), User: "ann", Yes: true}).Execute(nil, io.Discard))
	s.wantAuditLog(t, "operator user.token", "operator user.export", "operator user.mark",
		"operator key.create shop: read", "operator key.revoke shop", "operator user.erase")
}

func TestAudit_RestoreReportsGap(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.issueToken(t)
	before := outputOf(t, &AuditCheckpointCmd{s.auditFlags()})
	s.Close(t)
	s = startServer(t, s.Dir) // A restart is not a restore.
	outputOf(t, &BackupCmd{AdminFlags: s.adminFlags(), Name: "old"})
	s.issueToken(t)
	s.issueToken(t)
	after := outputOf(t, &AuditCheckpointCmd{s.auditFlags()})
	must(t, s.verifyAudit(after))

	dir := filepath.Join(t.TempDir(), "data")
	must(t, (&RestoreCmd{Src: filepath.Join(s.BackupDir, "old"), Dest: dir}).Execute(io.Discard, io.Discard))
	s = startServer(t, dir)
	servertest.WantError(t, "a checkpoint from after the backup", s.verifyAudit(after), "entries 1 to 2 were lost in a restore")
	must(t, s.verifyAudit(before))
	must(t, s.verifyAudit(outputOf(t, &AuditCheckpointCmd{s.auditFlags()})))
	s.wantAuditLog(t, "operator user.token", "system log.restore entries after")
}

// loggedCheckpoints receives the quoted checkpoints in a server's log.
type loggedCheckpoints chan string

func (c loggedCheckpoints) Write(line []byte) (int, error) {
	if _, quoted, ok := strings.Cut(string(line), " checkpoint="); ok {
		c <- quoted
	}
	return len(line), nil
}

func TestAudit_PublishesCheckpoints(t *testing.T) {
	t.Parallel()
	logged := make(loggedCheckpoints, 10)
	started, err := servertest.StartWithLog(t, servertest.Config(t, t.TempDir()), slog.New(slog.NewTextHandler(logged, nil)))
	must(t, err)
	s := &testServer{started}
	s.issueToken(t)
	must(t, new(s.adminFlags()).call(t.Context(), "POST", "/admin/tenants/create", adminapi.CreateTenantRequest{Tenant: "acme"}, new(any)))
	for _, tenant := range []entity.Tenant{0, 1} {
		_, err = s.CallOn(trust.AuditLog(tenant), entity.Caller{Tenant: tenant}, "Audit.Publish", &pb.PublishAuditRequest{}) // Do not wait for the timer.
		must(t, err)
		verify := AuditVerifyCmd{AuditFlags: AuditFlags{AdminFlags: s.adminFlags(), Server: tenant == 0}}
		must(t, verify.Execute(strings.NewReader(servertest.Receive(t, logged)), io.Discard))
	}
}
