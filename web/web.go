// Package web embeds the built web client and operator console. The output of `make web` is
// committed, so that building the server needs only Go.
//
// The client shares its origin with the API and the WebSocket, so it needs no CORS settings and no second certificate.
package web

import (
	"embed"
	"io/fs"
)

//go:embed dist console/dist
var dist embed.FS

// Files returns the built web client, with index.html at the root. A file's path is its URL path, and
// every path in assets contains a hash.
func Files() fs.FS {
	files, err := withBuildHash(subFS("dist"))
	if err != nil {
		panic(err) // Unreachable: files.json is embedded.
	}
	return files
}

// Console returns the built files of the operator console.
func Console() fs.FS { return subFS("console/dist") }

func subFS(name string) fs.FS {
	files, err := fs.Sub(dist, name)
	if err != nil {
		panic(err) // Unreachable: the directory is embedded.
	}
	return files
}
