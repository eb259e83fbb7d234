package entity

import (
	"bytes"
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// A revocation is a command that takes away access or data; see Method.Revokes. Its commit writes the call to a row and
// deletes that row again. So the call reaches the backup log, from which a restore to an earlier time repeats it, but
// never stays in the store.
const revocationRow = "revocation"

type revocation struct {
	Method  string `json:"method"`
	To      Ref    `json:"to"`
	Caller  Caller `json:"caller"`
	Request []byte `json:"request"`
}

// RepeatAfterRestore records a command for this entity as a revocation, although the Step runs another one. Use it where many
// commands have the same effect, such as a sign-out.
func (tx *Tx) RepeatAfterRestore(as Caller, req proto.Message) {
	if tx.Caller().Repeated { // The earlier log has it.
		return
	}
	tx.revocations = append(tx.revocations, &Call{Method: tx.method(req), To: tx.ref, Caller: as, Req: req})
}

// AppendRevocation appends the writes that record a successful call.
func AppendRevocation(writes []Write, c *Call) []Write {
	request, err := Marshal(c.Req)
	if err != nil {
		panic(storageFault{err})
	}
	text, _ := json.Marshal(revocation{c.Method.Name, c.To, c.Caller, request}) // The type cannot fail to encode.
	row := ClusterRow(revocationRow, text)
	return append(writes, row, Write{Key: row.Key})
}

// Revocations returns the calls that a commit has recorded, each as one line for Registry.DecodeRevocation.
func Revocations(commit []Write) (all [][]byte) {
	key := ClusterRow(revocationRow, nil).Key
	for _, w := range commit {
		var row pb.ClusterState
		if w.Val != nil && bytes.Equal(w.Key, key) && row.UnmarshalVT(w.Val) == nil {
			all = append(all, row.Text)
		}
	}
	return all
}

// DecodeRevocation returns the call that repeats a revocation.
func (r *Registry) DecodeRevocation(line []byte) (*Call, error) {
	var recorded revocation
	if err := json.Unmarshal(line, &recorded); err != nil {
		return nil, err
	}
	m := r.ByName(recorded.Method)
	if m == nil {
		return nil, fmt.Errorf("this version of kith has no method %s", recorded.Method)
	}
	c := &Call{Method: m, To: recorded.To, Caller: recorded.Caller, Req: m.New()}
	c.Caller.Repeated = true
	return c, Unmarshal(recorded.Request, c.Req)
}
