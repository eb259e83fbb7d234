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

// MaxBytes bounds the size of an object. S3 takes no more in one request.
const MaxBytes = 5 << 30

var (
	// ErrNotFound says that the store works and has no such object.
	ErrNotFound = errors.New("there is no such object")
	// ErrDamaged says that an object ends before the range that was asked for.
	ErrDamaged = errors.New("the object is shorter than it should be")
	// ErrName refuses a name that is not "<tenant number>/<32 hex digits>".
	ErrName = errors.New("the name of an object is a tenant's number, a slash and 32 hex digits")
)

// Store keeps objects by name. A name is a tenant's number without leading zeros, a slash, and
// 32 lower-case hex digits, which should be random. Many goroutines may use a store at once.
type Store interface {
	// Put durably makes the local file at path the object name, and replaces an earlier one.
	// Afterwards the caller removes path. It must not change the file, which may be the object.
	Put(ctx context.Context, name, path string) error
	// Open returns exactly length bytes from offset on. ErrNotFound and ErrDamaged show here, not
	// at the first Read. If the bytes stop later, Read fails: it never ends early with io.EOF.
	// ctx must last until Close.
	Open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error)
	// Delete durably removes an object and what an interrupted Put has left of it. A missing
	// object is no error.
	Delete(ctx context.Context, name string) error
	// List calls yield with each object, its size and when it was put, in no particular order,
	// until yield returns false. yield may use the store.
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
		return fmt.Errorf("%d bytes from %d on are no range", length, offset)
	}
	return check(ctx, name)
}

// sizeOf returns the size of a local file that can become an object.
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

// exactReader reads a number of bytes, or fails. It stops when its context ends.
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
