package server_test

import (
	"io"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

func TestImports_FailIfNoMessageIsValid(t *testing.T) {
	t.Parallel()
	const export = `{"group":{"source_id":"g","name":"Team","owner_id":"ann"}}
{"message":{"source_id":"1","at":1700000000,"author":{"name":"Bob"},"content":{"text":{"text":"Hi"}}}}`
	cmd := &cli.ImportCmd{Path: writeExportFiles(t, map[string]string{"history.jsonl": export}) + "/history.jsonl", DryRun: true}
	servertest.WantError(t, "the dry run", cmd.Execute(t.Context(), nil, io.Discard, io.Discard), "no valid message")
}
