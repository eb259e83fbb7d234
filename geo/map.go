package geo

import (
	_ "embed"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
)

// Map partitions the Earth into the public areas shown to other users. Each district is an area, and
// populous child cells are split off as separate areas, recursively down to Finest. The remainder of a
// split cell keeps that cell's index.
//
// A Map is static, because areas that adapted to user density would reveal when users arrive. The zero Map
// contains only districts.
type Map struct {
	levels [Finest - Coarsest]level
}

// level lists the subdivided cells at one resolution.
type level struct {
	cells []uint64 // sorted compactOrder values
	parts []byte   // one bitmask per cell; bit d is set if child d is a separate area
}

// compactOrder returns a cell's Order without the unused trailing digits.
func compactOrder(a Area) uint64 { return a.Order() >> (digitBits * (digits - a.Res())) }

// digit returns a cell's position among its parent's children, from 0 to 6.
func digit(a Area) uint64 { return compactOrder(a) & (1<<digitBits - 1) }

// builtIn is the encoded default map. It was built with Census.AddTown from 162,740 towns in GeoNames
// (geonames.org, CC BY 4.0).
//
//go:embed people.areas
var builtIn []byte

// World returns the built-in world map.
var World = sync.OnceValue(func() *Map {
	m, err := ParseMap(builtIn)
	if err != nil {
		panic(err)
	}
	return m
})

// PublicArea returns the area that other users see for a user in cell a.
func (m *Map) PublicArea(a Area) Area {
	for res := Coarsest; res < a.Res(); res++ {
		l := &m.levels[res-Coarsest]
		if i, divided := slices.BinarySearch(l.cells, compactOrder(a.Parent(res))); !divided || l.parts[i]>>digit(a.Parent(res+1))&1 == 0 {
			return a.Parent(res)
		}
	}
	return a
}

// Bytes encodes the map. Each level consists of a varint cell count, the delta-encoded cells as varints,
// and one bitmask byte per cell.
func (m *Map) Bytes() (b []byte) {
	for _, l := range m.levels {
		b = binary.AppendUvarint(b, uint64(len(l.cells)))
		last := uint64(0)
		for _, c := range l.cells {
			b = binary.AppendUvarint(b, c-last)
			last = c
		}
		b = append(b, l.parts...)
	}
	return b
}

// ParseMap decodes a map encoded by Bytes. The map retains b.
func ParseMap(b []byte) (*Map, error) {
	m := &Map{}
	damaged := errors.New("the area map is invalid or truncated; create one with `kith geo areas`")
	for i := range m.levels {
		count, n := binary.Uvarint(b)
		if n <= 0 || count > uint64(len(b)) {
			return nil, damaged
		}
		l := &m.levels[i]
		last := uint64(0)
		b = b[n:]
		l.cells = make([]uint64, count)
		for j := range l.cells {
			step, n := binary.Uvarint(b)
			if n <= 0 || step >= 1<<orderBits || step == 0 && j > 0 {
				return nil, damaged
			}
			b = b[n:]
			last = last + step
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
