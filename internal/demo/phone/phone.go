// Package phone is the reference client for Bluetooth encounters. Two phones exchange keys and, if
// they are still in range five minutes later, keep a shared token for Encounters.Report. A phone
// remembers the area of each encounter, and stays silent at private places. [Radio] is an
// interface, so that phones can be simulated.
package phone

import (
	"bytes"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"time"

	"kith.example/geo"
	"kith.example/geo/meeting"
)

const (
	// MinContactTime is how long two phones must stay in range to record an encounter. It excludes
	// passersby.
	MinContactTime = 5 * time.Minute
	// MinSignal is the minimum signal strength in dBm. A weaker signal suggests that the peer is far away
	// or behind a wall.
	MinSignal = -80

	// greetingTimeout is how long a key exchange waits for a second sighting of the peer. After that, the
	// peer's Bluetooth address will have rotated.
	greetingTimeout = 20 * time.Minute
	// maxGreeted limits the number of tracked peers, which could otherwise grow in a crowd or through
	// spoofed addresses.
	maxGreeted = 200
	// areaTTL is how long a phone stores the area of an encounter. It matches the server's usual retention
	// of encounters.
	areaTTL = 14 * 24 * time.Hour

	keyBytes, helloBytes, proofBytes = 32, 32 + 4, meeting.WordBytes / 2
)

// A Radio is a connection to the single characteristic of a peer's Bluetooth service.
type Radio interface {
	// Exchange writes to the characteristic and reads the response.
	Exchange(written []byte) (read []byte, err error)
}

// A Sighting is a Bluetooth scan result for a peer.
type Sighting struct {
	Address string // Bluetooth address, which the peer's OS rotates periodically
	Signal  int    // in dBm
	At      time.Time
}

// A Phone implements the device side of the encounter protocol. The phone that opens a connection calls
// Discover and its peer calls Answer, so one connection records the encounter on both. The zero value is
// ready to use. A Phone is not safe for concurrent use.
type Phone struct {
	// Private lists the zones in which the phone neither contacts nor responds to peers. The check uses
	// the latest location fix, so an app should refresh a stale fix when it discovers a peer.
	Private geo.PrivacyZones

	fix     geo.Fix  // latest location fix
	cell    geo.Area // cell reported for fix, or zero if none
	stays   geo.Stays
	areas   map[meeting.Part][]geo.Area // where encounters took place
	greeted map[string]*greeting        // by Bluetooth address
	kept    map[meeting.Part][]meeting.Word
	counted map[meeting.Part]int // number of tokens, including those already reported
}

// A greeting is a completed key exchange. It becomes an encounter if the peer is seen again after
// MinContactTime.
type greeting struct {
	at          time.Time
	part        meeting.Part
	word, again meeting.Word
	done        bool
}

// Move records a location fix and returns the cell to pass to Nearby.Show or Nearby.Move. If private is
// true, the phone is at a private place and the app should call Nearby.Hide instead.
func (p *Phone) Move(f geo.Fix) (cell geo.Area, private bool) {
	p.forgetAreas(f.At)
	p.fix = f
	p.cell = 0
	if p.Private.Contains(f) {
		return 0, true
	}
	p.cell = p.stays.Report(f)
	return p.cell, false
}

// Discover handles a sighting of a peer. It exchanges keys with a new peer, or confirms the encounter with
// a known peer once MinContactTime has passed.
func (p *Phone) Discover(s Sighting, other Radio) error {
	switch g := p.known(s); {
	case s.Signal < MinSignal, p.silent():
	case g == nil && len(p.greeted) < maxGreeted:
		key := newKey()
		part := meeting.PartOf(s.At)
		theirs, err := other.Exchange(binary.BigEndian.AppendUint32(key.PublicKey().Bytes(), uint32(part)))
		if err != nil {
			return err
		}
		return p.greet(s, key, theirs, part)
	case g.due(s):
		proof, err := other.Exchange(g.again[:proofBytes])
		if err != nil {
			return err
		}
		if !bytes.Equal(proof, g.again[proofBytes:]) {
			return errStranger
		}
		p.keep(g)
	}
	return nil
}

var errStranger = errors.New("the peer does not match an earlier key exchange")

// Answer handles a peer's write to this phone's characteristic and returns the response.
func (p *Phone) Answer(s Sighting, written []byte) ([]byte, error) {
	switch g := p.known(s); {
	case s.Signal < MinSignal, p.silent(): // Use the same error, so as not to reveal a private place.
		return nil, errors.New("the other phone is too far away")
	case len(written) == helloBytes && len(p.greeted) < maxGreeted:
		key := newKey()
		part := meeting.Part(binary.BigEndian.Uint32(written[keyBytes:]))
		if own := meeting.PartOf(s.At); part != own && part != own-1 && part != own+1 {
			return nil, errors.New("the phones' clocks differ by more than 6 hours")
		}
		return key.PublicKey().Bytes(), p.greet(s, key, written[:keyBytes], part)
	case g.due(s) && bytes.Equal(written, g.again[:proofBytes]):
		p.keep(g)
		return g.again[proofBytes:], nil
	}
	return nil, errStranger
}

// Words returns and clears the unreported encounter tokens. The app should report them within a day.
func (p *Phone) Words() map[meeting.Part][]meeting.Word {
	kept := p.kept
	p.kept = nil
	return kept
}

// Where returns the areas in which the phone had encounters during a six-hour period, for display. The
// phone does not know which user it met in which area.
func (p *Phone) Where(part meeting.Part) []geo.Area { return slices.Clone(p.areas[part]) }

// silent reports whether the phone might be at a private place. If it has private places but no location
// fix, it assumes so.
func (p *Phone) silent() bool {
	return len(p.Private) > 0 && (p.fix == geo.Fix{} || p.Private.Contains(p.fix))
}

func (p *Phone) forgetAreas(now time.Time) {
	oldest := meeting.PartOf(now.Add(-areaTTL))
	maps.DeleteFunc(p.areas, func(part meeting.Part, _ []geo.Area) bool { return part < oldest })
}

// known removes expired state and returns the greeting for the sighted peer, or nil.
func (p *Phone) known(s Sighting) *greeting {
	p.forgetAreas(s.At)
	maps.DeleteFunc(p.greeted, func(_ string, g *greeting) bool { return s.At.Sub(g.at).Abs() > greetingTimeout })
	return p.greeted[s.Address]
}

func (g *greeting) due(s Sighting) bool {
	return g != nil && !g.done && s.At.Sub(g.at) >= MinContactTime
}

func newKey() *ecdh.PrivateKey {
	key, _ := ecdh.X25519().GenerateKey(rand.Reader) // rand.Reader never fails.
	return key
}

func (p *Phone) greet(s Sighting, key *ecdh.PrivateKey, theirs []byte, part meeting.Part) error {
	word, again, err := meeting.DeriveWord(key, theirs, part)
	if err != nil {
		return err
	}
	if p.greeted == nil {
		p.greeted = map[string]*greeting{}
	}
	p.greeted[s.Address] = &greeting{at: s.At, part: part, word: word, again: again}
	return nil
}

func (p *Phone) keep(g *greeting) {
	if p.kept == nil {
		p.kept = map[meeting.Part][]meeting.Word{}
	}
	if p.counted == nil {
		p.counted = map[meeting.Part]int{}
	}
	maps.DeleteFunc(p.counted, func(part meeting.Part, _ int) bool { return part+2 < g.part })
	g.done = true
	if p.counted[g.part] < meeting.MaxWords {
		p.counted[g.part]++
		p.kept[g.part] = append(p.kept[g.part], g.word)
		p.rememberArea(g.part)
	}
}

func (p *Phone) rememberArea(part meeting.Part) {
	if p.areas == nil {
		p.areas = map[meeting.Part][]geo.Area{}
	}
	if p.cell != 0 && !slices.Contains(p.areas[part], p.cell) {
		p.areas[part] = append(p.areas[part], p.cell)
	}
}

// SimulatedRadio returns an in-memory Radio connected to p. by is p's sighting of the connecting peer.
func SimulatedRadio(p *Phone, by Sighting) Radio { return simulatedRadio{p, by} }

type simulatedRadio struct {
	*Phone
	by Sighting
}

// Exchange implements Radio.
func (a simulatedRadio) Exchange(written []byte) ([]byte, error) { return a.Answer(a.by, written) }
