package limiter

// A Share is one party's part of a resource, in any unit. For the whole resource, Held is the total in use, and Room
// is what is free.
type Share struct {
	Held int64 // what the party holds now
	Room int64 // how much more it may take; never negative
}

// A Fraction is how much a party may hold of what the others leave, in quarters.
type Fraction int64

// The fractions that a party may hold.
const (
	Quarter       Fraction = 1
	Half          Fraction = 2
	ThreeQuarters Fraction = 3
	whole         Fraction = 4
)

const (
	// reserveDivisor makes the last quarter of a share its reserve.
	reserveDivisor = 4
	// lightUseDivisor lets a party use the reserve while it holds less than 1/32 of what is free. It then takes
	// about 75 parties to use up a reserve of 128 units.
	lightUseDivisor = 32
)

// Divide returns the share of a party within s, given how much of s.Held is the party's. A party that holds nothing
// may take all of s.Room in one request, so the caller must limit the size of a request.
func (s Share) Divide(held int64, f Fraction) Share {
	if held == 0 {
		return Share{Room: s.Room}
	}
	reserve := (s.Held + s.Room) / reserveDivisor
	leftByOthers := held + s.Room - reserve
	limit := max(leftByOthers*int64(f)/4, s.Room/lightUseDivisor)
	return Share{Held: held, Room: max(0, limit-held)}
}

// DivideStorage is like Divide, for a resource that parties keep for months. A party may hold 1/parts of s, however
// late it arrives, until only the reserve is left. Under Divide, the first party would keep the largest share.
func (s Share) DivideStorage(held, parts int64) Share {
	share := s.Divide(held, whole)
	share.Room = min(share.Room, max(0, (s.Held+s.Room)/parts-held))
	return share
}
