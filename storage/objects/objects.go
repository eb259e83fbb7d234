package objects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"time"
)

// MaxBytes is the maximum object size, which is S3's limit for a single PUT.
const MaxBytes = 5 << 30

var (
	// ErrNotFound means that the store is reachable but does not contain the object.
	ErrNotFound = errors.New("object not found")
	// ErrDamaged means that an object is too short for the requested range.
	ErrDamaged = errors.New("the object is truncated")
	// ErrName is returned for a name that is not of the form "<tenant number>/<32 hex digits>".
	ErrName = errors.New("an object name must be a tenant number, a slash and 32 hex digits")
)

// Store stores objects by name. A name consists of a tenant number without leading zeros, a slash, and 32
// lowercase hex digits, which should be random. Implementations are safe for concurrent use.
type Store interface {
	// Put durably stores the local file at path under name, replacing any existing object. The caller
	// should then remove the file, but must not modify it, because the object may be a hard link to it.
	Put(ctx context.Context, name, path string) error
	// Open returns a reader for exactly length bytes starting at offset. ErrNotFound and ErrDamaged are
	// returned by Open, not deferred to the first Read. If the data is cut short later, Read returns an
	// error other than io.EOF. ctx must stay valid until Close.
	Open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error)
	// Delete durably removes an object and any partial data from an interrupted Put. A missing object is
	// not an error.
	Delete(ctx context.Context, name string) error
	// DeleteTenants durably removes all objects and partial data of the tenants for which selected returns
	// true. It passes the tenant's number, as in an object name, and does not list other tenants' objects.
	DeleteTenants(ctx context.Context, selected func(tenant string) bool) error
	// List calls yield with each object's name, size and modification time, in no particular order, until
	// yield returns false. yield may use the store.
	List(ctx context.Context, yield func(name string, bytes int64, at time.Time) bool) error
}

var validName = regexp.MustCompile(`^(0|[1-9][0-9]{0,19})/[0-9a-f]{32}$`)

func check(ctx context.Context, name string) error {
	if !validName.MatchString(name) {
		return ErrName
	}
	return ctx.Err()
}

func checkRange(ctx context.Context, name string, offset, length int64) error {
	if offset < 0 || length < 0 || length > math.MaxInt64-offset {
		return fmt.Errorf("invalid range: %d bytes at offset %d", length, offset)
	}
	return check(ctx, name)
}

// sizeOf returns the size of a local file. It fails unless the file is a regular file of at most MaxBytes.
func sizeOf(path string) (int64, error) {
	info, err := os.Lstat(path)
	switch {
	case err != nil:
		return 0, err
	case !info.Mode().IsRegular():
		return 0, fmt.Errorf("%s is not a file", path)
	case info.Size() > MaxBytes:
		return 0, fmt.Errorf("%s is larger than %d bytes", path, int64(MaxBytes))
	}
	return info.Size(), nil
}

// exactReader reads exactly left bytes, and returns ErrDamaged if the source ends early. Reads fail once
// ctx is done.
type exactReader struct {
	io.ReadCloser
	ctx  context.Context
	left int64
}

func (e *exactReader) Read(p []byte) (int, error) {
	if e.left == 0 {
		return 0, io.EOF
	}
	if err := e.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := e.ReadCloser.Read(p[:min(int64(len(p)), e.left)])
	e.left -= int64(n)
	if err == io.EOF && e.left > 0 {
		err = ErrDamaged
	}
	return n, err
}
