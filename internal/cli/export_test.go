package cli

import (
	"testing"
)

func TestExport_RequiresUser(t *testing.T) {
	t.Parallel()
	if err := (&ExportCmd{}).Execute(nil); err == nil {
		t.Error("an empty user id is accepted")
	}
}
