// Package docs embeds the guides. Package internal/docsite serves them.
package docs

import "embed"

// Files holds the guides and the JSON Schema of data exports.
//
//go:embed *.md export.schema.json
var Files embed.FS
