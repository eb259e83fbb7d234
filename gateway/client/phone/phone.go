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

	"kith/geo"
	"kith/geo/meeting"
)

const (
	// MinContactTime is how long two phones must be together. People who only pass each other have not met.
	MinContactTime = 5 * time.Minute
	// MinSignal is the signal, in dBm, below which a phone is too far away or behind a wall.
	MinSignal = -80

	// greetingTimeout is how long a phone waits to see another one again. By then that has another radio address.
	greetingTimeout = 20 * time.Minute
	// maxGreeted bounds the phones that one waits for, in a crowd or beside somebody who makes up addresses.
	maxGreeted = 200
	// areaTTL is how long a phone remembers where it has met somebody: as long as a server usually lists them.
	areaTTL = 14 * 24 * time.Hour

	keyBytes, helloBytes, proofBytes = 32, 32 + 4, meeting.WordBytes / 2
)

// A Radio is the one characteristic of the Bluetooth service of another phone, for one connection.
type Radio interface {
	// Exchange writes to it, and reads the answer.
	Exchange(written []byte) (read []byte, err error)
}

// A Sighting is another phone as this one's radio reports it.
type Sighting struct {
	Address string // which that phone's system changes from time to time
	Signal  int    // in dBm
	At      time.Time
}

// A Phone is the side of an app that meets other phones. One connection serves both: one calls Discover, the other Answer.
// The zero value has met nobody. It must not be used concurrently.
type Phone struct {
	// Private has the places at which it neither greets nor answers. That counts from its first fix there to its first one
	// elsewhere, so an app asks for a fix when it finds another phone and its last one is old.
	Private geo.PrivacyZones

	fix     geo.Fix  // the last one
	cell    geo.Area // what it said for that; zero: nothing
	stays   geo.Stays
	areas   map[meeting.Part][]geo.Area // in which it has kept words
	greeted map[string]*greeting        // by radio address
	kept    map[meeting.Part][]meeting.Word
	counted map[meeting.Part]int // also the words that were reported
}

// A greeting is a word that counts once the other phone is seen again.
type greeting struct {
	at          time.Time
	part        meeting.Part
	word, again meeting.Word
	done        bool
}

// Move takes a fix, and returns the cell for Nearby.Show or Nearby.Move. At a private place there is none, and
// the app calls Nearby.Hide.
func (p *Phone) Move(f geo.Fix) (cell geo.Area, private bool) {
	p.forgetAreas(f.At)
	if p.fix, p.cell = f, 0; p.Private.Contains(f) {
		return 0, true
	}
	p.cell = p.stays.Report(f)
	return p.cell, false
}

// Discover greets another phone, or asks whether it is still there. It does nothing if neither is due.
func (p *Phone) Discover(s Sighting, other Radio) error {
	switch g := p.known(s); {
	case s.Signal < MinSignal, p.silent():
	case g == nil && len(p.greeted) < maxGreeted:
		key, part := newKey(), meeting.PartOf(s.At)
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

var errStranger = errors.New("this is not the phone that was greeted five minutes ago")

// Answer returns what a phone reads that has connected to this one and written something.
func (p *Phone) Answer(s Sighting, written []byte) ([]byte, error) {
	switch g := p.known(s); {
	case s.Signal < MinSignal, p.silent(): // The other one must not learn that this place is private.
		return nil, errors.New("the other phone is too far away")
	case len(written) == helloBytes && len(p.greeted) < maxGreeted:
		key, part := newKey(), meeting.Part(binary.BigEndian.Uint32(written[keyBytes:]))
		if own := meeting.PartOf(s.At); part != own && part != own-1 && part != own+1 {
			return nil, errors.New("one of the two clocks is wrong by more than six hours")
		}
		return key.PublicKey().Bytes(), p.greet(s, key, written[:keyBytes], part)
	case g.due(s) && bytes.Equal(written, g.again[:proofBytes]):
		p.keep(g)
		return g.again[proofBytes:], nil
	}
	return nil, errStranger
}

// Words returns what the phone has to report, and forgets it. An app reports within a day.
func (p *Phone) Words() map[meeting.Part][]meeting.Word {
	kept := p.kept
	p.kept = nil
	return kept
}

// Where returns the areas in which the phone has met somebody in a part, for the app to show beside an encounter.
// It does not know whom it has met in which.
func (p *Phone) Where(part meeting.Part) []geo.Area { return slices.Clone(p.areas[part]) }

// silent reports whether the phone may be at a private place. Without a fix that can be any of them.
func (p *Phone) silent() bool {
	return len(p.Private) > 0 && (p.fix == geo.Fix{} || p.Private.Contains(p.fix))
}

func (p *Phone) forgetAreas(now time.Time) {
	oldest := meeting.PartOf(now.Add(-areaTTL))
	maps.DeleteFunc(p.areas, func(part meeting.Part, _ []geo.Area) bool { return part < oldest })
}

// known forgets what is old, and returns the greeting of a phone, or nil.
func (p *Phone) known(s Sighting) *greeting {
	p.forgetAreas(s.At)
	maps.DeleteFunc(p.greeted, func(_ string, g *greeting) bool { return s.At.Sub(g.at).Abs() > greetingTimeout })
	return p.greeted[s.Address]
}

func (g *greeting) due(s Sighting) bool {
	return g != nil && !g.done && s.At.Sub(g.at) >= MinContactTime
}

func newKey() *ecdh.PrivateKey {
	key, _ := ecdh.X25519().GenerateKey(rand.Reader) // Random numbers never fail.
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
	if g.done = true; p.counted[g.part] < meeting.MaxWords {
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

// SimulatedRadio returns the radio of a phone as another one reaches it in a simulation. by is how it sees that other one.
func SimulatedRadio(p *Phone, by Sighting) Radio { return simulatedRadio{p, by} }

type simulatedRadio struct {
	*Phone
	by Sighting
}

// Exchange implements Radio.
func (a simulatedRadio) Exchange(written []byte) ([]byte, error) { return a.Answer(a.by, written) }
