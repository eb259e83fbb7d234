package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"kith.example/storage"
)

func TestVersion_PrintsStorageFormat(t *testing.T) {
	t.Parallel()
	var text, line bytes.Buffer
	must(t, (&VersionCmd{}).Execute(&text))
	must(t, (&VersionCmd{JSON: true}).Execute(&line))
	if !strings.Contains(text.String(), "kith dev (go1.") || !strings.Contains(text.String(), fmt.Sprint("storage format ", storage.FormatVersion)) {
		t.Errorf("printed %s", text.String())
	}
	var said struct {
		Version, Go   string
		StorageFormat int `json:"storage_format"`
	}
	must(t, json.Unmarshal(line.Bytes(), &said))
	if said.Version != "dev" || said.StorageFormat != storage.FormatVersion || said.Go == "" {
		t.Errorf("printed %s", line.String())
	}
}
