package cli

import (
	"bytes"
	"path/filepath"
	"testing"
)

func TestInspections_RecordExportMarkAndErase(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	var out bytes.Buffer
	must(t, (&ExportCmd{AdminFlags: s.adminFlags(), User: "ann", Path: filepath.Join(t.TempDir(), "ann.zip"), Silent: true}).Execute(&out))
	must(t, (&MarkCmd{AdminFlags: s.adminFlags(), User: "ann", Mark: "scam", Reason: "reports"}).Execute(&out))
	must(t, (&EraseCmd{AdminFlags: s.adminFlags(), User: "ann", Yes: true}).Execute(nil, &out))
	all, err := s.Host.AuditLog(10)
	if must(t, err); len(all) != 3 || all[0].Operator == "" || all[0].About == "" {
		t.Errorf("recorded: %v, want all three, with the operator and the person", all)
	}
}
