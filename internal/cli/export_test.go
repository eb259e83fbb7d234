package cli

import (
	"testing"
)

func TestAnExportNeedsAUser(t *testing.T) {
	if err := (&ExportCmd{}).Execute(nil); err == nil {
		t.Error("an empty user id is accepted")
	}
}
