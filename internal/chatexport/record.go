package chatexport

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// FilePrefix starts a media ref that names a file of the export, such as "file:photos/a.jpg".
const FilePrefix = "file:"

// The reasons of a Record.Skipped.
const (
	ReasonServiceMessage = "service_message" // a notice, such as "Ann joined"
	ReasonUnknownType    = "unknown_type"    // content that has no equivalent
	ReasonMediaOmitted   = "media_omitted"   // the export mentions an attachment without naming a file
	ReasonDeleted        = "deleted_message" // the placeholder of a deleted message
	ReasonTruncated      = "truncated"       // the file ends in the middle of a record
	ReasonUnreadRest     = "unread_rest"     // the rest of the file follows damage, and was not read
	ReasonProbableNotice = "probable_notice" // looks like a notice, but someone may have typed it
	ReasonBlockOmitted   = "block_omitted"   // a part of a bot's layout, such as a button
	ReasonDuplicateID    = "duplicate_id"    // an earlier message has the same source ID
	ReasonInvalidRecord  = "invalid_record"
)

// The reasons of a Record.Warning.
const (
	ReasonTimeAdjusted       = "time_adjusted"
	ReasonTimeZoneAssumed    = "time_zone_assumed"
	ReasonDateOrderGuessed   = "date_order_guessed"
	ReasonDayPeriodUnknown   = "day_period_unknown"
	ReasonInvalidEncoding    = "invalid_encoding"
	ReasonInvalidField       = "invalid_field"
	ReasonPastedMessage      = "pasted_message"
	ReasonMembershipUnknown  = "membership_unknown"
	ReasonRejoined           = "rejoined"
	ReasonTopicUnknown       = "topic_unknown"
	ReasonReplyNotFound      = "reply_not_found"
	ReasonFormattingDropped  = "formatting_dropped"
	ReasonPrivateChannelName = "private_channel_name"
)

// A Record is one line of the JSON Lines format. Exactly one of its pointers is set, or else Joiners. A message belongs
// to the latest Group or Direct before it.
type Record struct {
	User    *pb.ImportUserRequest
	Group   *pb.ImportGroupRequest // MemberIds can be longer than one request allows.
	Direct  *pb.ImportDirectRequest
	Message *pb.ImportMessage
	// ThreadID is set if Message is a reply in a thread. It is the source ID of the root, which comes earlier.
	ThreadID string
	Skipped  *Note // something that was left out
	Warning  *Note // a guess or a change

	// The remaining fields are not part of the JSON Lines format.

	Location string  // where Message is in the export, such as "line 12"
	Readers  Readers // who could read Group in the source
	// Joiners lists the users of Readers.Late who become members here. It occurs only with Options.Users.
	Joiners []string
}

// Readers describes who could read a group in the source.
type Readers struct {
	IsPrivate bool     // It is false for JSON Lines, whose author is responsible for the members.
	Former    []string // the IDs of the users who have left, or missed messages and are not added
	Late      []string // the IDs of the members who missed messages. They are not in MemberIds.
}

// A Note describes a part of an export that was not translated exactly.
type Note struct {
	Location string `json:"location"` // such as "line 12" or "message 45"
	Reason   string `json:"reason"`   // a code in snake_case, such as ReasonTruncated
	Detail   string `json:"detail"`   // an English sentence, which quotes a text only for ReasonProbableNotice
}

// EndsFile reports whether a Record.Skipped means that the rest of a file is missing.
func (n *Note) EndsFile() bool { return n.Reason == ReasonTruncated || n.Reason == ReasonUnreadRest }

// AppendJSON appends the record as one line of JSON, without a newline.
func (r Record) AppendJSON(dst []byte) ([]byte, error) {
	var err error
	switch {
	case r.User != nil:
		dst, err = wire.AppendJSON(append(dst, `{"user":`...), r.User)
	case r.Group != nil:
		dst, err = wire.AppendJSON(append(dst, `{"group":`...), r.Group)
	case r.Direct != nil:
		dst, err = wire.AppendJSON(append(dst, `{"direct":`...), r.Direct)
	case r.Message != nil:
		dst, err = wire.AppendJSON(append(dst, `{"message":`...), r.Message)
		if err == nil && r.ThreadID != "" {
			dst, err = appendValue(append(dst, `,"thread_id":`...), r.ThreadID)
		}
	case r.Skipped != nil:
		dst, err = appendValue(append(dst, `{"skipped":`...), r.Skipped)
	case r.Warning != nil:
		dst, err = appendValue(append(dst, `{"warning":`...), r.Warning)
	default:
		err = errNotOneKey
	}
	if err != nil {
		return nil, fmt.Errorf("encode record: %w", err)
	}
	return append(dst, '}'), nil
}

func appendValue(dst []byte, v any) ([]byte, error) {
	b, err := json.Marshal(v)
	return append(dst, b...), err
}

// MarshalJSON implements json.Marshaler.
func (r Record) MarshalJSON() ([]byte, error) { return r.AppendJSON(nil) }

var errNotOneKey = errors.New(`a record must have exactly one of the keys "user", "group", "direct", "message", "skipped" and "warning"`)

// UnmarshalJSON implements json.Unmarshaler. It rejects unknown keys and fields.
func (r *Record) UnmarshalJSON(line []byte) error {
	*r = Record{}
	var keys map[string]json.RawMessage
	if json.Unmarshal(line, &keys) != nil {
		return errors.New("a record must be a JSON object")
	}
	if id, ok := keys["thread_id"]; ok {
		if keys["message"] == nil || json.Unmarshal(id, &r.ThreadID) != nil {
			return errors.New(`"thread_id" must be a string, and requires "message"`)
		}
		delete(keys, "thread_id")
	}
	if len(keys) != 1 {
		return errNotOneKey
	}
	var err error
	switch {
	case keys["user"] != nil:
		r.User, err = decode[pb.ImportUserRequest](keys["user"])
	case keys["group"] != nil:
		r.Group, err = decode[pb.ImportGroupRequest](keys["group"])
	case keys["direct"] != nil:
		r.Direct, err = decode[pb.ImportDirectRequest](keys["direct"])
	case keys["message"] != nil:
		r.Message, err = decode[pb.ImportMessage](keys["message"])
	case keys["skipped"] != nil:
		r.Skipped = &Note{}
		err = json.Unmarshal(keys["skipped"], r.Skipped)
	case keys["warning"] != nil:
		r.Warning = &Note{}
		err = json.Unmarshal(keys["warning"], r.Warning)
	default:
		err = errNotOneKey
	}
	return err
}

func decode[T any, P interface {
	*T
	proto.Message
}](value []byte) (P, error) {
	m := P(new(T))
	return m, wire.UnmarshalJSON(value, m)
}

// skip emits a Skipped record.
func (emit emitter) skip(location, reason, detail string) error {
	return emit(Record{Skipped: &Note{Location: location, Reason: reason, Detail: detail}})
}

// warn emits a Warning record.
func (emit emitter) warn(location, reason, detail string) error {
	return emit(Record{Warning: &Note{Location: location, Reason: reason, Detail: detail}})
}

// all emits the records.
func (emit emitter) all(records []Record) error {
	for _, r := range records {
		if err := emit(r); err != nil {
			return err
		}
	}
	return nil
}

// warnOfLocalZone warns if times without a zone were read in the machine's zone, which nobody chose for the export.
func (emit emitter) warnOfLocalZone(zone *time.Location) error {
	if zone != time.Local {
		return nil
	}
	return emit.warn("", ReasonTimeZoneAssumed, "The export's times have no zone, so they were read in this machine's. To choose one, pass --time-zone.")
}
