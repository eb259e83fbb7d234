package phone

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"
	"time"

	"kith/geo/meeting"
)

var evening = time.Date(2026, 6, 16, 17, 57, 0, 0, time.UTC) // Three minutes before a part ends.

func TestPhonesThatStayTogetherKeepTheSameWord(t *testing.T) {
	for _, c := range []struct {
		name    string
		minutes int
		signal  func(minute int) int
		off     time.Duration // of the clock of the phone that answers
		words   int
	}{
		{"five minutes", 5, func(int) int { return -60 }, 0, 1},
		{"a quarter of an hour", 15, func(int) int { return Weakest }, 0, 1},
		{"passing by", 4, func(int) int { return -60 }, 0, 0},
		{"behind a wall", 15, func(int) int { return Weakest - 1 }, 0, 0},
		{"walking away", 15, func(minute int) int { return -70 - 3*minute }, 0, 0},
		{"a clock is an hour ahead", 5, func(int) int { return -60 }, time.Hour, 1},
		{"a clock is a day behind", 15, func(int) int { return -60 }, -24 * time.Hour, 0},
	} {
		var a, b Phone
		for minute := range c.minutes + 1 {
			at := evening.Add(time.Duration(minute) * time.Minute)
			_ = a.Sees(Sighting{"b", c.signal(minute), at}, Air(&b, Sighting{"a", c.signal(minute), at.Add(c.off)})) // The words show it.
		}
		if as, bs := a.Words(), b.Words(); len(as[meeting.PartOf(evening)]) != c.words || !reflect.DeepEqual(as, bs) {
			t.Errorf("%s: the phones keep %x and %x, want %d of the same", c.name, as, bs, c.words)
		}
	}
}

// A tap is a radio to which somebody listens.
type tap struct {
	Radio
	heard *[][]byte
}

func (t tap) Exchange(written []byte) ([]byte, error) {
	read, err := t.Radio.Exchange(written)
	*t.heard = append(*t.heard, written, read)
	return read, err
}

func TestWhoeverListensHearsNoWordAndCannotReplayAMeeting(t *testing.T) {
	var a, b Phone
	var heard [][]byte
	for _, at := range []time.Time{evening, evening.Add(Stay)} {
		if err := a.Sees(Sighting{"b", -60, at}, tap{Air(&b, Sighting{"a", -60, at}), &heard}); err != nil {
			t.Fatal(err)
		}
	}
	word := b.Words()[meeting.PartOf(evening)][0]
	if bytes.Contains(bytes.Join(heard, nil), word[:4]) {
		t.Error("the word was in the air")
	}
	later := evening.Add(time.Hour)
	if key, err := b.Answers(Sighting{"a", -60, later}, heard[0]); err != nil || bytes.Equal(key, heard[1]) {
		t.Errorf("greeted again, the phone answers %x, %v; want a new key", key, err)
	}
	if _, err := b.Answers(Sighting{"a", -60, later.Add(Stay)}, heard[2]); err == nil || len(b.Words()) > 0 {
		t.Error("a meeting that was played again counts")
	}
}

func TestAPhoneInACrowdKeepsLittle(t *testing.T) {
	var me Phone
	crowd := make([]Phone, 2*maxGreeted)
	for _, at := range []time.Time{evening, evening.Add(Stay)} {
		for i := range crowd {
			_ = crowd[i].Sees(Sighting{"me", -60, at}, Air(&me, Sighting{fmt.Sprint(i), -60, at})) // Half of them are refused.
		}
	}
	if greeted, words := len(me.greeted), len(me.Words()[meeting.PartOf(evening)]); greeted != maxGreeted || words != meeting.MaxWords {
		t.Errorf("it has greeted %d and keeps %d words, want %d and %d", greeted, words, maxGreeted, meeting.MaxWords)
	}
}
