// Package kith is a server for social messaging apps. To build a server with custom features, pass them to
// Main:
//
//	func main() { kith.Main(todos.Feature) }
//
// See docs/example for a complete custom server, and package actors/feature for how to write a
// feature.
package kith

import (
	"kith.example/actors/entity"
	"kith.example/internal/cli"
)

// Main runs the kith command with the given features in addition to the built-in ones. If the command
// fails, Main exits the process.
func Main(features ...entity.Feature) { cli.Main(features...) }
