// Package objects is a blob store for file contents, backed by a local directory or an S3 bucket.
//
// Objects are written whole and read in ranges. Each change is durable when its call returns. The store
// keeps no metadata about owners, messages or media types.
//
// A failed or interrupted Put may leave behind the object, or a partial object that only Delete can see.
// To avoid leaks, record the name durably before calling Put, and call Delete if the upload is abandoned.
//
// A Store never sees keys. Key.Encrypt produces the stored form of an object, and Object reads it back. A
// Draft holds content that is not ready to be stored.
//
// Both backends pass the same conformance test. The S3 backend is tested against a real server (package
// objectstest).
package objects
