// Package typescript embeds the TypeScript SDK's generated API types, which the server offers for download.
package typescript

import _ "embed"

// Types contains the TypeScript definitions of all methods and events.
//
//go:embed src/types.gen.ts
var Types string
