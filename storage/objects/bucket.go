package objects

import (
	"bytes"
	"context"
	"io"
	"strings"

	"github.com/minio/minio-go/v7"
)

// Bucket accesses S3 by arbitrary keys, unlike a Store, which accepts only object names. Keys are
// slash-separated paths relative to the configured prefix. It is safe for concurrent use.
type Bucket struct{ s3 *bucket }

// OpenBucket reads the secret key and returns a Bucket. It does not use the network.
func OpenBucket(c S3Config) (*Bucket, error) {
	store, err := S3(c)
	if err != nil {
		return nil, err
	}
	return &Bucket{store.(*bucket)}, nil
}

// Put stores data atomically.
func (b *Bucket) Put(ctx context.Context, key string, data []byte) error {
	return b.s3.put(ctx, key, bytes.NewReader(data), int64(len(data)))
}

// PutFile stores a local file of at most MaxBytes atomically.
func (b *Bucket) PutFile(ctx context.Context, key, path string) error {
	return b.s3.putFile(ctx, key, path)
}

// Get opens a whole object. It returns ErrNotFound if the key does not exist.
func (b *Bucket) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	body, _, _, err := b.s3.client.GetObject(ctx, b.s3.name, b.s3.prefix+key, minio.GetObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = ErrNotFound
	}
	return body, wrapS3Error("get", err)
}

// Delete removes an object, and its versions if the credentials allow it. A missing key is not an error.
func (b *Bucket) Delete(ctx context.Context, key string) error { return b.s3.delete(ctx, key) }

// List calls yield with each key below dir, relative to dir, until yield fails. dir must end with
// a slash. Unless recursive is set, each subfolder is reported once, with a trailing slash.
func (b *Bucket) List(ctx context.Context, dir string, recursive bool, yield func(key string) error) error {
	prefix := b.s3.prefix + dir
	for o := range b.s3.client.ListObjectsIter(ctx, b.s3.name, minio.ListObjectsOptions{Prefix: prefix, Recursive: recursive}) {
		if o.Err != nil {
			return wrapS3Error("list", o.Err)
		}
		if o.Key == prefix || recursive && strings.HasSuffix(o.Key, "/") {
			continue // Some tools create empty objects to represent folders.
		}
		if err := yield(strings.TrimPrefix(o.Key, prefix)); err != nil {
			return err
		}
	}
	return wrapS3Error("list", ctx.Err())
}
