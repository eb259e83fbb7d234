package web

import _ "embed"

// The sources that the documentation shares with the client.
var (
	// Stylesheet is the client's base CSS.
	//go:embed src/ui/kith.css
	Stylesheet string

	// Logo is an SVG image.
	//go:embed public/art/kith.svg
	Logo string

	// Types has the types of all methods and events, in TypeScript.
	//go:embed src/api/types.gen.ts
	Types string
)
