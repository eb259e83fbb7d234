package phone

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"
	"time"

	"kith.example/geo"
	"kith.example/geo/meeting"
)

var evening = time.Date(2026, 6, 16, 17, 57, 0, 0, time.UTC) // Three minutes before a 6-hour encounter period ends.

func TestPhone_PeersDeriveSameWord(t *testing.T) {
	for _, c := range []struct {
		name    string
		minutes int
		signal  func(minute int) int
		off     time.Duration // the clock offset of the responding phone
		words   int
	}{
		{"five minutes", 5, func(int) int { return -60 }, 0, 1},
		{"a quarter of an hour", 15, func(int) int { return MinSignal }, 0, 1},
		{"passing by", 4, func(int) int { return -60 }, 0, 0},
		{"behind a wall", 15, func(int) int { return MinSignal - 1 }, 0, 0},
		{"walking away", 15, func(minute int) int { return -70 - 3*minute }, 0, 0},
		{"a clock is an hour ahead", 5, func(int) int { return -60 }, time.Hour, 1},
		{"a clock is a day behind", 15, func(int) int { return -60 }, -24 * time.Hour, 0},
	} {
		var a, b Phone
		for minute := range c.minutes + 1 {
			at := evening.Add(time.Duration(minute) * time.Minute)
			// The test checks the outcome through Words.
			_ = a.Discover(Sighting{"b", c.signal(minute), at}, SimulatedRadio(&b, Sighting{"a", c.signal(minute), at.Add(c.off)}))
		}
		if as, bs := a.Words(), b.Words(); len(as[meeting.PartOf(evening)]) != c.words || !reflect.DeepEqual(as, bs) {
			t.Errorf("%s: the phones keep %x and %x, want %d of the same", c.name, as, bs, c.words)
		}
	}
}

// tap is a Radio that records its traffic, as an eavesdropper would.
type tap struct {
	Radio
	heard *[][]byte
}

func (t tap) Exchange(written []byte) ([]byte, error) {
	read, err := t.Radio.Exchange(written)
	*t.heard = append(*t.heard, written, read)
	return read, err
}

func TestPhone_ResistsEavesdroppingAndReplay(t *testing.T) {
	var a, b Phone
	var heard [][]byte
	for _, at := range []time.Time{evening, evening.Add(MinContactTime)} {
		if err := a.Discover(Sighting{"b", -60, at}, tap{SimulatedRadio(&b, Sighting{"a", -60, at}), &heard}); err != nil {
			t.Fatal(err)
		}
	}
	word := b.Words()[meeting.PartOf(evening)][0]
	if bytes.Contains(bytes.Join(heard, nil), word[:4]) {
		t.Error("the word was in the air")
	}
	later := evening.Add(time.Hour)
	if key, err := b.Answer(Sighting{"a", -60, later}, heard[0]); err != nil || bytes.Equal(key, heard[1]) {
		t.Errorf("greeted again, the phone answers %x, %v; want a new key", key, err)
	}
	if _, err := b.Answer(Sighting{"a", -60, later.Add(MinContactTime)}, heard[2]); err == nil || len(b.Words()) > 0 {
		t.Error("a meeting that was played again counts")
	}
}

func TestPhone_BoundsMemory(t *testing.T) {
	var me Phone
	crowd := make([]Phone, 2*maxGreeted)
	for _, at := range []time.Time{evening, evening.Add(MinContactTime)} {
		for i := range crowd {
			// Half of these exchanges are rejected.
			_ = crowd[i].Discover(Sighting{"me", -60, at}, SimulatedRadio(&me, Sighting{fmt.Sprint(i), -60, at}))
		}
	}
	if greeted, words := len(me.greeted), len(me.Words()[meeting.PartOf(evening)]); greeted != maxGreeted || words != meeting.MaxWords {
		t.Errorf("it has greeted %d and keeps %d words, want %d and %d", greeted, words, maxGreeted, meeting.MaxWords)
	}
}

// north returns a location fix that is the given distance north of a fixed point.
func north(metres, accuracy float64) geo.Fix {
	return geo.Fix{Point: geo.Point{Lat: 48.86 + metres/111_195, Lng: 2.33}, Accuracy: accuracy, At: evening}
}

// sees makes phone a discover phone b, and returns the radio messages that they exchanged.
func sees(a, b *Phone, at time.Time) (heard [][]byte) {
	// The test checks the outcome through Words.
	_ = a.Discover(Sighting{"b", -60, at}, tap{SimulatedRadio(b, Sighting{"a", -60, at}), &heard})
	return heard
}

func TestPhone_SilentAtPrivatePlace(t *testing.T) {
	for _, c := range []struct {
		name    string
		fixes   []geo.Fix
		private bool
	}{
		{"next door", []geo.Fix{north(240, 20)}, true},
		{"down the road", []geo.Fix{north(260, 20)}, false},
		{"perhaps at home", []geo.Fix{north(1400, 500)}, true},
		{"roughly elsewhere", []geo.Fix{north(1600, 500)}, false},
		{"come home", []geo.Fix{north(2000, 20), north(0, 20)}, true},
		{"gone out", []geo.Fix{north(0, 20), north(2000, 20)}, false},
		{"without a fix", nil, true},
	} {
		for _, connects := range []bool{true, false} {
			me := &Phone{Private: geo.PrivacyZones{north(-9000, 20), north(0, 20)}}
			other := &Phone{}
			for i, f := range c.fixes {
				if cell, private := me.Move(f); i == len(c.fixes)-1 && (private != c.private || private != (cell == 0)) {
					t.Errorf("%s: it says %v, private: %v", c.name, cell, private)
				}
			}
			a := other
			b := me
			said := 1
			if connects {
				a = me
				b = other
				said = 0
			}
			heard := sees(a, b, evening)
			sees(a, b, evening.Add(MinContactTime))
			if silent, met := len(heard) == 0 || heard[said] == nil, len(me.Words())+len(other.Words()); silent != c.private || (met == 0) != c.private {
				t.Errorf("%s, connects: %v: silent: %v, and %d phones keep a word", c.name, connects, silent, met)
			}
		}
	}
}

func TestPhone_DropsGreetingAtNewPrivatePlace(t *testing.T) {
	var me, other Phone
	me.Move(north(0, 20))
	sees(&me, &other, evening)
	me.Private = geo.PrivacyZones{north(0, 20)}
	sees(&me, &other, evening.Add(MinContactTime))
	// The test checks the outcome through Words.
	_ = other.Discover(Sighting{"a", -60, evening.Add(MinContactTime)},
		SimulatedRadio(&me, Sighting{"b", -60, evening.Add(MinContactTime)}))
	if len(me.Words())+len(other.Words()) > 0 {
		t.Error("they have met")
	}
}

func TestPhone_KeepsAreasForTwoWeeks(t *testing.T) {
	var me Phone
	var want []geo.Area
	noon := evening.Add(-5 * time.Hour)
	for i, c := range []struct {
		metres    float64
		stay      time.Duration
		something bool // whether the phone should record a new area
	}{{0, MinContactTime, true}, {10, MinContactTime, false}, {3000, time.Minute, false}, {6000, MinContactTime, true}} {
		var other Phone
		f := north(c.metres, 20)
		f.At = noon.Add(time.Duration(i) * time.Hour)
		if cell, _ := me.Move(f); c.something {
			want = append(want, cell)
		}
		sees(&me, &other, f.At)
		sees(&me, &other, f.At.Add(c.stay))
		if got := other.Where(meeting.PartOf(noon)); len(got) > 0 {
			t.Errorf("a phone without a fix remembers %v", got)
		}
	}
	me.Words()
	for _, after := range []time.Duration{areaTTL, areaTTL + 6*time.Hour} {
		me.Move(geo.Fix{At: noon.Add(after)})
		if got := me.Where(meeting.PartOf(noon)); !reflect.DeepEqual(got, want) {
			t.Errorf("after %v it remembers %v, want %v", after, got, want)
		}
		want = nil
	}
}
