package docsite

import (
	"io/fs"
	"strings"

	publicproto "kith.example/sdk/proto"
)

const (
	protoDir         = home + "/proto/"
	protoArchivePath = home + "/kith-proto.tgz"
)

// protoFiles returns the public API definition by import path. It includes the server's custom features,
// whose files `make generate` writes to facts/proto.
func (s *site) protoFiles() map[string][]byte {
	files := map[string][]byte{"buf.yaml": must(publicproto.Files.ReadFile("buf.yaml"))}
	for pkg := range s.packages {
		dir := strings.ReplaceAll(strings.TrimSuffix(string(pkg), ".v1"), ".", "/") + "/api/v1"
		for _, root := range []fs.FS{publicproto.Files, must(fs.Sub(embedded, "facts/proto"))} {
			for _, name := range must(fs.Glob(root, dir+"/*.proto")) {
				files[name] = must(fs.ReadFile(root, name))
			}
		}
	}
	return files
}

func (s *site) protoPage() string {
	var b markdown
	b.line("# Protocol Buffers\n\nThese files define the server's public methods and events. [Download them all](%s) to "+
		"[generate a client](sdks.md#generate-a-client).\n", protoArchivePath)
	for _, name := range names(s.protoFiles()) {
		b.line("- [%s](%s%[1]s)", name, protoDir)
	}
	return b.String()
}
