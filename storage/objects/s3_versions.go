package objects

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/minio/minio-go/v7"
)

// In a bucket with versioning, a plain DELETE only hides an object behind a marker. Backblaze B2 has no other kind of
// bucket. Deleted data must leave, so each version is deleted by its ID.

// VersionsAdvice tells an operator what to do if Probe finds that a bucket keeps deleted data.
const VersionsAdvice = "Let the access key list and delete versions (s3:ListBucketVersions and s3:DeleteObjectVersion), " +
	"or add a lifecycle rule that deletes old versions after a day."

// versioningRecheck is how long deletions skip the search for versions after the bucket turned out to have none.
const versioningRecheck = time.Minute

// deleteVersions deletes an object with all its versions. It returns false if the caller must send a plain DELETE,
// because the bucket has no versions or the credentials do not allow this.
func (b *bucket) deleteVersions(ctx context.Context, key string) (done bool, err error) {
	if at := b.unversionedAt.Load(); at != nil && time.Since(*at) < versioningRecheck {
		return false, nil
	}
	versions, err := b.listVersions(ctx, key)
	if isRefusal(err) || err == nil && b.isUnversioned(ctx, versions) {
		b.unversionedAt.Store(new(time.Now()))
		return false, nil
	}
	if err != nil {
		return false, err
	}
	// Delete the oldest first. After an interruption, the object is then still listed, and has its latest content.
	for _, v := range slices.Backward(versions) {
		err := b.client.RemoveObject(ctx, b.name, v.Key, minio.RemoveObjectOptions{VersionID: v.VersionID})
		switch code := minio.ToErrorResponse(err).Code; {
		case err == nil, code == minio.NoSuchKey, code == minio.NoSuchVersion:
		case isRefusal(err):
			return false, nil
		default:
			return false, err
		}
	}
	return len(versions) > 0, nil
}

// isUnversioned reports whether the bucket has never had versioning, given the versions of one object.
func (b *bucket) isUnversioned(ctx context.Context, versions []minio.ObjectInfo) bool {
	if slices.ContainsFunc(versions, hasVersionID) {
		return false
	}
	config, err := b.client.GetBucketVersioning(ctx, b.name) // The object may be older than the bucket's versioning.
	return err == nil && config.Status == ""
}

func hasVersionID(o minio.ObjectInfo) bool { return o.VersionID != "" && o.VersionID != "null" }

// listVersions returns the versions and delete markers of an object, newest first.
func (b *bucket) listVersions(ctx context.Context, key string) (versions []minio.ObjectInfo, err error) {
	key = b.prefix + key
	for v := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: key, Recursive: true, WithVersions: true}) {
		if v.Err != nil {
			return nil, v.Err
		}
		if v.Key == key { // Other keys can have this one as a prefix.
			versions = append(versions, v)
		}
	}
	return versions, ctx.Err()
}

// isRefusal reports whether the server does not allow or implement a request, so that a retry would fail too.
func isRefusal(err error) bool {
	answer := minio.ToErrorResponse(err)
	permanent := []int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented}
	return slices.Contains(permanent, answer.StatusCode) && answer.Code != "RequestTimeout"
}
