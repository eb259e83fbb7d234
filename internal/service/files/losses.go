package files

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"syscall"

	"kith/storage/objects"
)

// maxLosses bounds the lost objects that are remembered and logged. More mean a failing disk, which a check shows.
const maxLosses = 1000

// losses are what the depot has noticed since its start, and only an operator or another node can mend.
type losses struct {
	mu      sync.Mutex // guards the fields below
	objects map[string]loss
}

// A loss says what is wrong with an object.
type loss struct {
	changed bool  // a part has other bytes than it should; false: the object is missing or too short
	offset  int64 // of that part
}

// lose notes the loss of an object, and returns the refusal.
func (d *Depot) lose(name string, l loss) error {
	d.losses.mu.Lock()
	defer d.losses.mu.Unlock()
	old, known := d.losses.objects[name]
	if !known && len(d.losses.objects) < maxLosses {
		d.Log.Error("an object of a file is lost; copy it back from a backup", "object", name, "changed", l.changed)
		known = true
	}
	if known && !old.changed {
		if d.losses.objects[name] = l; l.changed && d.clustered() {
			d.Peers.Repair()
		}
	}
	return d.metrics.problem(objectLost, ErrLost)
}

// mended forgets a loss that an object does not have.
func (d *Depot) mended(name string, l loss) {
	d.losses.mu.Lock()
	defer d.losses.mu.Unlock()
	if d.losses.objects[name] == l {
		delete(d.losses.objects, name)
	}
}

// forget forgets any loss of an object.
func (d *Depot) forget(name string) {
	d.losses.mu.Lock()
	defer d.losses.mu.Unlock()
	delete(d.losses.objects, name)
}

// Changed reports whether reading has found that the disk has changed an object.
func (d *Depot) Changed(name string) bool {
	d.losses.mu.Lock()
	defer d.losses.mu.Unlock()
	return d.losses.objects[name].changed
}

// LossWarning returns an error while objects are known to be lost.
func (d *Depot) LossWarning() error {
	d.losses.mu.Lock()
	defer d.losses.mu.Unlock()
	if names := slices.Collect(maps.Keys(d.losses.objects)); len(names) > 0 {
		return fmt.Errorf("objects of files are missing or damaged (%d, such as %s); the log names them: copy them back from a backup", len(names), slices.Min(names))
	}
	return nil
}

// ErrChanged says that an object has its size, but not its bytes.
var ErrChanged = errors.New("the disk has changed its bytes")

// A Fit reports whether a SHA-256 is that of an object.
type Fit func(hash []byte) (bool, error)

// Verify reads an object, and returns ErrChanged if its hash does not fit. Without fits it only has to be readable.
func Verify(ctx context.Context, store objects.Store, name string, bytes int64, fits Fit) error {
	r, err := store.Open(ctx, name, 0, bytes)
	if err != nil {
		return err
	}
	hash := sha256.New()
	_, err = io.Copy(hash, r)
	if err = errors.Join(err, r.Close()); err != nil || fits == nil {
		return err
	}
	right, err := fits(hash.Sum(nil))
	if err == nil && !right {
		return ErrChanged
	}
	return err
}

// Reread reads an object, and notes whether the disk has changed it. If so, it adds it to changed. One that is missing or
// too short may just have been deleted: Check can tell.
func (d *Depot) Reread(name string, bytes int64, fits Fit, changed *Finding) error {
	switch err := Verify(d.crew.Working(), d.Store, name, bytes, fits); {
	case err == nil:
		d.forget(name)
	case errors.Is(err, ErrChanged), errors.Is(err, syscall.EIO): // The second is how a disk with checksums says it.
		changed.add(name, bytes)
		_ = d.lose(name, loss{changed: true}) // There is nobody to refuse.
	case !errors.Is(err, objects.ErrNotFound) && !errors.Is(err, objects.ErrDamaged):
		return err
	}
	return nil
}
