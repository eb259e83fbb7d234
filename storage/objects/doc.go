// Package objects keeps the bytes of files, in a folder or in an S3 bucket.
//
// A store knows nothing of owners, messages or types. It has objects, which are written whole,
// read in ranges, and deleted. Each change is durable when its call returns.
//
// A Put that has failed or was interrupted may have made the object, or a part of it that only
// Delete sees. So note a name durably before you put it, and delete it if you give up.
//
// Both stores pass the same test; for S3 it runs against a real server (package objectstest).
package objects
