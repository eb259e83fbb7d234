package geo

import (
	_ "embed"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
)

// A Map divides the earth into the areas that others are told. Each district is one, unless some of its parts
// are areas of their own, and so on down to Finest. What is left of a cell goes by the name of the whole.
// It is fixed: areas that followed the crowd would tell who has come. The zero Map has only districts.
type Map struct {
	levels [Finest - Coarsest]level
}

// A level has the cells of one resolution that are divided.
type level struct {
	cells []uint64 // sorted; see short
	parts []byte   // of each cell. Bit d: the part with the digit d is an area of its own.
}

// compactOrder returns the Order of a cell without the digits that are the same in all of its resolution.
func compactOrder(a Area) uint64 { return a.Order() >> (digitBits * (digits - a.Res())) }

// digit returns which part of its parent a cell is.
func digit(a Area) uint64 { return compactOrder(a) & (1<<digitBits - 1) }

// builtIn is made from 162,740 towns of GeoNames (geonames.org, CC BY 4.0), as Census.AddTown spreads them.
//
//go:embed people.areas
var builtIn []byte

// World returns the map that is built in.
var World = sync.OnceValue(func() *Map {
	m, err := ParseMap(builtIn)
	if err != nil {
		panic(err)
	}
	return m
})

// PublicArea returns the area that others are told for somebody who is in a cell.
func (m *Map) PublicArea(a Area) Area {
	for res := Coarsest; res < a.Res(); res++ {
		l := &m.levels[res-Coarsest]
		if i, divided := slices.BinarySearch(l.cells, compactOrder(a.Parent(res))); !divided || l.parts[i]>>digit(a.Parent(res+1))&1 == 0 {
			return a.Parent(res)
		}
	}
	return a
}

// Bytes returns the file of a map. For each level it has the number of cells, the differences between them, both
// as varints, and a byte with the parts of each.
func (m *Map) Bytes() (b []byte) {
	for _, l := range m.levels {
		b = binary.AppendUvarint(b, uint64(len(l.cells)))
		last := uint64(0)
		for _, c := range l.cells {
			b, last = binary.AppendUvarint(b, c-last), c
		}
		b = append(b, l.parts...)
	}
	return b
}

// ParseMap reads the result of Bytes.
func ParseMap(b []byte) (*Map, error) {
	m, damaged := &Map{}, errors.New("this is not a whole map of areas; `kith geo areas` makes one")
	for i := range m.levels {
		count, n := binary.Uvarint(b)
		if n <= 0 || count > uint64(len(b)) {
			return nil, damaged
		}
		l, last := &m.levels[i], uint64(0)
		b, l.cells = b[n:], make([]uint64, count)
		for j := range l.cells {
			step, n := binary.Uvarint(b)
			if n <= 0 || step >= 1<<orderBits || step == 0 && j > 0 {
				return nil, damaged
			}
			b, last = b[n:], last+step
			l.cells[j] = last
		}
		if count > uint64(len(b)) {
			return nil, damaged
		}
		l.parts, b = b[:count], b[count:]
	}
	if len(b) > 0 {
		return nil, damaged
	}
	return m, nil
}
