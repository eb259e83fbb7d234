// Package kith is a server for social messengers. To add features to the server, write a main
// function that names them:
//
//	func main() { kith.Main(todos.Feature) }
//
// docs/example is such a server. Package kith/actors/feature describes how to write a
// feature.
package kith

import (
	"kith/actors/entity"
	"kith/internal/cli"
)

// Main runs the whole program: the server and its tools, with the given features in addition
// to its own. After an error it exits.
func Main(features ...entity.Feature) { cli.Main(features...) }
