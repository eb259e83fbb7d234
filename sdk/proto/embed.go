// Package proto embeds the public API definition, which the server offers for download.
package proto

import "embed"

// Files contains the .proto files and their configuration for buf.
//
//go:embed buf.yaml kith
var Files embed.FS
