package entity

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Contract is the number of what a server knows: its methods, events and tables, each
// of which says since when there is one. The first addition after a release raises it,
// so that servers and clients of different releases can tell what both of them know.
const Contract = 1

// checkSince reports what does not say since when it exists.
func checkSince(what string, since uint32) error {
	if since == 0 || since > Contract {
		return fmt.Errorf("%s has since: %d in its option; what is new has since: %d, as entity.Contract says", what, since, Contract)
	}
	return nil
}

// Numbers from firstCustomNumber to lastCustomNumber are for features that are no part of Kith, which never
// takes one of them. Those above are for Kith's tests.
const (
	firstCustomNumber = 0x4000
	lastCustomNumber  = 0x6FFF
)

// checkNumber reports an event or a table of which the next release of Kith may have the
// number, or whose number is not for Kith.
func checkNumber(what string, d protoreflect.MessageDescriptor, number uint32) error {
	kith := isBuiltIn(d)
	if own := firstCustomNumber <= number && number <= lastCustomNumber; own != kith {
		return nil
	}
	if kith {
		return fmt.Errorf("%s %s has the number %#02x, which is not for Kith: %#x to %#x are for the features of others", what, d.Name(), number, firstCustomNumber, lastCustomNumber)
	}
	return fmt.Errorf("%s %s has the number %#02x, which is for Kith: take one from %#x to %#x", what, d.FullName(), number, firstCustomNumber, lastCustomNumber)
}

// isBuiltIn reports whether a message is Kith's own, or of its tests.
func isBuiltIn(d protoreflect.MessageDescriptor) bool {
	return strings.HasPrefix(string(d.ParentFile().Package()), "kith.")
}

// How many numbers a feature takes at once, so that the events and the tables of one
// feature stand together.
const (
	eventBlock = 16
	tableBlock = 8
)

// numberOwners says who has which number of one kind.
type numberOwners map[uint32][]string

func (n numberOwners) take(number uint32, name string) { n[number] = append(n[number], name) }

// clashes returns a sentence for each number that is taken twice. The same
// faults give the same sentences, whatever order they were found in.
func (n numberOwners) clashes(kind string, block uint32) (errs []error) {
	for _, number := range slices.Sorted(maps.Keys(n)) {
		names := slices.Sorted(slices.Values(n[number]))
		if len(names) < 2 || number == 0 {
			continue // 0 is no number; who has it is told so.
		}
		errs = append(errs, fmt.Errorf("%s number %#02x is taken by %s: the next free number is %#02x, the next free block begins at %#02x",
			kind, number, strings.Join(names, " and "), n.free(number, 1), n.free(number, block)))
	}
	return errs
}

// free is the first multiple of size above a number from which size numbers
// are free.
func (n numberOwners) free(above uint32, size uint32) uint32 {
	start := above/size*size + size
	for number := start; number < start+size; number++ {
		if len(n[number]) > 0 {
			return n.free(number, size)
		}
	}
	return start
}
