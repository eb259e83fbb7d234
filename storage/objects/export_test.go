package objects

import "testing"

// NewBucket is like S3, but takes the timeout for stalled requests.
var NewBucket = newBucket

// OnSync calls f in place of each fsync of a path until the test ends.
func OnSync(t testing.TB, f func(path string) error) {
	real := syncPath
	t.Cleanup(func() { syncPath = real })
	syncPath = f
}
