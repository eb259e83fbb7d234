package web

import _ "embed"

// Web client assets that the documentation also uses.
var (
	// Stylesheet is the client's base CSS.
	//go:embed src/ui/kith.css
	Stylesheet string

	// Logo is an SVG image.
	//go:embed public/art/kith.svg
	Logo string
)
