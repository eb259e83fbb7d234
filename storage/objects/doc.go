// Package objects is a blob store for file contents, backed by a folder or an S3 bucket.
//
// Objects are written whole, read in ranges, and deleted. Each change is durable when its call
// returns. The store keeps no metadata about owners, messages or media types.
//
// A failed or interrupted Put may leave the object, or a partial one that only Delete can see.
// Record a name durably before calling Put, and delete it when giving up.
//
// Both backends pass the same conformance test, S3 against a real server (package objectstest).
package objects
