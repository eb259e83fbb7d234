package encounters

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/geo/meeting"
)

var (
	maxWords = policy.NewInt("encounter_words", meeting.MaxWords, policy.Setting[int]{Unit: "meetings", Min: 1, Max: 100,
		About: "limits the meetings that a user can report per six-hour period, and therefore how many users one account can identify."})
	reportTime = policy.NewDuration("encounter_report_time", day, policy.Setting[time.Duration]{Min: time.Hour, Max: day,
		About: "is how long a phone has to report meetings after their six-hour period ends. Unmatched reports are deleted at most 7 hours after that."})
)

var (
	reported = entity.TableBy[pb.ReportedWordsKey]()
	waiting  = entity.TableBy[pb.WaitingWordKey]()
)

func report(tx *entity.Tx, req *pb.ReportMeetingsRequest) (*pb.ReportMeetingsResponse, error) {
	if err := cmp.Or(user.RequireSelf(tx), requireEnabled(tx)); err != nil {
		return nil, err
	}
	part := meeting.Part(req.Part)
	key := pb.ReportedWordsKey{Part: req.Part}
	most := maxWords.Of(tx)
	switch {
	case part > meeting.PartOf(tx.Now())+1: // Allow one period of clock skew on the phones.
		return nil, entity.ErrFieldInvalid.With("part", "must not be in the future; compute it as Unix seconds / 21,600")
	case reportingClosed(tx, part):
		return nil, errEncounterReportTooLate
	}
	row := reported.Edit(tx, key)
	old := len(row.Words)
	for _, word := range req.Words {
		if len(word) != meeting.WordBytes {
			return nil, entity.ErrFieldInvalid.With("words", fmt.Sprintf("must be %d bytes each", meeting.WordBytes))
		}
		if has(row, word) {
			continue
		}
		row.Words = append(row.Words, word)
		if len(row.Words)+int(row.Retracted) > most {
			return nil, errTooManyEncounterReports.With(most)
		}
	}
	if len(row.Words) > old {
		tellPoints(tx, part, row.Words[old:], func(words [][]byte) proto.Message { return &pb.CompareWordsRequest{Part: req.Part, Words: words} })
		row.Until = part.End().UnixMilli()
		reported.Put(tx, key, row)
	}
	return &pb.ReportMeetingsResponse{}, nil
}

func has(row *pb.ReportedWords, word []byte) bool {
	return slices.ContainsFunc(row.Words, func(w []byte) bool { return bytes.Equal(w, word) })
}

// wasRetracted reports whether the user withdrew consent after reporting word, even if they have since
// consented again.
func wasRetracted(tx *entity.Tx, part uint32, word []byte) bool {
	row, _ := reported.Get(tx, pb.ReportedWordsKey{Part: part})
	return row.GetRetracted() > 0 && !has(row, word)
}

func reportingClosed(tx *entity.Tx, part meeting.Part) bool {
	return tx.Now().Sub(part.End()) >= reportTime.Of(tx)
}

// tellPoints groups words by rendezvous entity and sends one request to each entity.
func tellPoints(tx *entity.Tx, part meeting.Part, words [][]byte, request func([][]byte) proto.Message) {
	at := map[uint64][][]byte{}
	for _, word := range words {
		point := meeting.Word(word).Point(part)
		at[point] = append(at[point], word)
	}
	for _, point := range slices.Sorted(maps.Keys(at)) {
		tx.Tell(entity.Meeting(tx.Self().Tenant, point), request(at[point]))
	}
}

// retractAll retracts all of the user's tokens. It keeps their count, which still applies to the limit.
func retractAll(tx *entity.Tx) {
	me := user.Accounts.Edit(tx).UserId
	for key, row := range reported.Scan(tx, nil) {
		tellPoints(tx, meeting.Part(key.Part), row.Words, func(words [][]byte) proto.Message {
			return &pb.RetractWordsRequest{Part: key.Part, Words: words, UserId: me}
		})
		reported.Put(tx, key, &pb.ReportedWords{Until: row.Until, Retracted: row.Retracted + uint32(len(row.Words))})
	}
}

// keyOf prefixes a token with the last hour of its period, so that all tokens on a rendezvous entity
// expire together.
func keyOf(part uint32, word []byte) pb.WaitingWordKey {
	return pb.WaitingWordKey{Hour: entity.Hour(meeting.Part(part).End().Add(-time.Millisecond)), Word: string(word)}
}

// compare pairs the first two users who report a token. A third user cannot be paired with either of them,
// because each user can report a token only once.
func compare(tx *entity.Tx, req *pb.CompareWordsRequest) (*pb.CompareWordsResponse, error) {
	me := tx.Caller().User
	for _, word := range req.Words {
		key := keyOf(req.Part, word)
		switch first, ok := waiting.Get(tx, key); {
		case !ok:
			waiting.Put(tx, key, &pb.WaitingWord{UserId: me})
		case first.UserId != me:
			waiting.Delete(tx, key)
			tx.Tell(entity.User(tx.Self().Tenant, min(me, first.UserId)), &pb.MetRequest{Part: req.Part, Word: word, OtherId: max(me, first.UserId)})
		}
	}
	return &pb.CompareWordsResponse{}, nil
}

func retract(tx *entity.Tx, req *pb.RetractWordsRequest) (*pb.RetractWordsResponse, error) {
	for _, word := range req.Words {
		key := keyOf(req.Part, word)
		if row, ok := waiting.Get(tx, key); ok && row.UserId == req.UserId {
			waiting.Delete(tx, key)
		}
	}
	return &pb.RetractWordsResponse{}, nil
}
