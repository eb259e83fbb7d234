package adminapi

import "encoding/json"

// A TailRequest is the body of POST /admin/tail.
type TailRequest struct {
	Who    string     `json:"who"`              // any string that uniquely identifies this client
	Tenant string     `json:"tenant,omitempty"` // empty means all tenants
	After  TailCursor `json:"after"`            // cursor from the previous response; zero starts from now
	// Reason is the operator's justification for reading messages, and is recorded in the audit log. If it
	// is empty, the response omits message content.
	Reason string `json:"reason,omitempty"`
	Sudo   string `json:"sudo,omitempty"` // the user who ran sudo, as reported by the client
}

// A TailResult is the response of POST /admin/tail.
type TailResult struct {
	Events  []TailEvent `json:"events"`
	After   TailCursor  `json:"after"`
	Missed  bool        `json:"missed,omitempty"` // some events are missing
	Tenants int         `json:"tenants"`          // number of tenants being watched
}

// TailEvent is a conversation event in a TailResult.
type TailEvent struct {
	Tenant         string          `json:"tenant"`
	ConversationID uint64          `json:"conversation_id"`
	Event          json.RawMessage `json:"event"` // in the client format; the body is omitted unless a reason was given
}

// A TailCursor holds the last commit that a client has received from each replica set, by set ID. Its JSON
// form is a number for one set, and an object for several.
type TailCursor map[uint16]uint64

// Of returns the commit of a set. A set that was split off since the last response continues from its parent's.
func (c TailCursor) Of(set uint16) uint64 {
	for set > 0 && c[set] == 0 {
		set--
	}
	return c[set]
}

// MarshalJSON implements json.Marshaler.
func (c TailCursor) MarshalJSON() ([]byte, error) {
	if len(c) <= 1 {
		return json.Marshal(c[0])
	}
	return json.Marshal(map[uint16]uint64(c))
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *TailCursor) UnmarshalJSON(text []byte) error {
	var commit uint64
	if json.Unmarshal(text, &commit) != nil {
		return json.Unmarshal(text, (*map[uint16]uint64)(c))
	}
	*c = TailCursor{0: commit}
	return nil
}
