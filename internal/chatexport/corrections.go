package chatexport

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/cespare/xxhash/v2"

	"kith.example/actors/conversation"
)

const (
	// maxInvalidRecords limits the unreadable records of an export. Real exports have a few at most.
	maxInvalidRecords = 5000
	// maxComparedMessages limits the messages whose times and IDs are compared, to about 50 MiB. A longer conversation
	// is compared in parts.
	maxComparedMessages = 1_000_000
)

// corrections holds what only a pass over all records can find: which messages have a wrong time, or repeat an ID.
// Messages are identified by their position in the export.
type corrections struct {
	adjusted map[int]int64 // the new time, or 0 if no message offers one
	repeated map[int]bool
}

// A scan is the pass that finds the corrections.
type scan struct {
	corrections
	now int64

	messages, invalid, unknown int
	firstProblem               *Note

	timelines map[string][]seenMessage // of the current conversation, by Record.ThreadID
	seen      int                      // in all timelines
}

// A seenMessage is what a scan remembers of a message.
type seenMessage struct {
	position int
	id       uint64 // the hash of the source ID
	at       int64
}

// findCorrections reads all records. It returns ErrTooManyInvalid for junk.
func findCorrections(p parser, now time.Time) (*corrections, error) {
	s := &scan{
		corrections: corrections{adjusted: map[int]int64{}, repeated: map[int]bool{}},
		now:         now.UnixMilli(),
		timelines:   map[string][]seenMessage{},
	}
	if err := p.parse(s.add); err != nil {
		return nil, err
	}
	s.finishTimelines()
	return &s.corrections, nil
}

func (s *scan) add(r Record) error {
	switch {
	case r.Skipped != nil:
		return s.countSkipped(r.Skipped)
	case r.Message != nil:
		s.addMessage(r)
	case r.Group != nil || r.Direct != nil:
		s.finishTimelines()
	}
	return nil
}

// countSkipped allows one unknown part for each message, such as a custom reaction.
func (s *scan) countSkipped(n *Note) error {
	switch n.Reason {
	case ReasonInvalidRecord:
		s.invalid++
	case ReasonUnknownType:
		s.unknown++
	default:
		return nil
	}
	s.firstProblem = cmp.Or(s.firstProblem, n)
	if s.invalid+max(s.unknown-s.messages, 0) <= maxInvalidRecords {
		return nil
	}
	return fmt.Errorf("%w (over %d), starting at %q: %q", ErrTooManyInvalid, maxInvalidRecords, s.firstProblem.Location, s.firstProblem.Detail)
}

func (s *scan) addMessage(r Record) {
	s.messages++
	s.seen++
	next := seenMessage{position: s.messages, id: xxhash.Sum64String(r.Message.SourceId), at: r.Message.At}
	s.timelines[r.ThreadID] = append(s.timelines[r.ThreadID], next)
	if s.seen >= maxComparedMessages {
		s.finishTimelines()
	}
}

// finishTimelines records the corrections of the timelines, and starts new ones.
func (s *scan) finishTimelines() {
	for thread, seen := range s.timelines {
		s.fitTimes(s.dropRepeated(seen), thread != "")
	}
	s.timelines = map[string][]seenMessage{}
	s.seen = 0
}

// dropRepeated records and removes each seenMessage whose ID occurs earlier. Sorting in place needs less memory than a set.
func (s *scan) dropRepeated(seen []seenMessage) []seenMessage {
	byPosition := func(a, b seenMessage) int { return cmp.Compare(a.position, b.position) }
	slices.SortFunc(seen, func(a, b seenMessage) int { return cmp.Or(cmp.Compare(a.id, b.id), byPosition(a, b)) })
	for i := 1; i < len(seen); i++ {
		if seen[i].id == seen[i-1].id {
			s.repeated[seen[i].position] = true
		}
	}
	slices.SortFunc(seen, byPosition)
	return slices.DeleteFunc(seen, func(m seenMessage) bool { return s.repeated[m.position] })
}

// fitTimes records the times that must change.
func (s *scan) fitTimes(seen []seenMessage, isThread bool) {
	times := make([]int64, len(seen))
	for i, m := range seen {
		times[i] = m.at
	}
	for i, at := range conversation.FitTimes(times, 0, s.now) {
		if at == 0 && isThread { // The server would reject a lone reply from the future.
			at = s.now
		}
		if at != times[i] {
			s.adjusted[seen[i].position] = at
		}
	}
}

// apply returns an emitter that corrects the records of one pass, and reports each correction.
func (c *corrections) apply(emit emitter) emitter {
	position := 0
	return func(r Record) error {
		var warnings []Record
		warn := func(reason, detail string) {
			warnings = append(warnings, Record{Warning: &Note{Location: r.Location, Reason: reason, Detail: detail}})
		}
		if m := r.Message; m != nil {
			position++
			switch at, isAdjusted := c.adjusted[position]; {
			case c.repeated[position]:
				return emit.skip(r.Location, ReasonDuplicateID, "An earlier message has the same ID.")
			case isAdjusted && at == 0:
				warn(ReasonTimeAdjusted, "All times are in the future. The server skips a message that is over a day ahead. Times are in Unix milliseconds.")
			case isAdjusted:
				warn(ReasonTimeAdjusted, fmt.Sprintf("The time %s is in the future or out of order, so it became %s.", timeText(m.At), timeText(at)))
				m.OriginalAt = cmp.Or(m.OriginalAt, m.At)
				m.At = at
			}
		}
		if r.hasReplacementCharacter() {
			warn(ReasonInvalidEncoding, "A name or a text has the replacement character U+FFFD. If the file is not in UTF-8, convert it.")
		}
		if err := emit(r); err != nil {
			return err
		}
		return emit.all(warnings)
	}
}

func timeText(at int64) string { return time.UnixMilli(at).UTC().Format(time.RFC3339) }

// hasReplacementCharacter reports whether a string of the record has what textFile.read makes of invalid bytes.
func (r Record) hasReplacementCharacter() bool {
	if r.Skipped != nil || r.Warning != nil || r.Joiners != nil {
		return false
	}
	encoded, _ := r.AppendJSON(nil) // The record's consumer reports an error.
	return bytes.Contains(encoded, []byte(string(utf8.RuneError)))
}
