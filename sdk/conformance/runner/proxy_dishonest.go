package main

import (
	"errors"
	"slices"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/encoding/protowire"
)

const (
	rosterMethod = "Encryption.Roster"
	keysMethod   = "Keys.Get"
)

// The numbers of the protobuf fields that a dishonest server changes.
const (
	dialogInfoField    = 7  // in DialogItem
	infoEncryptedField = 14 // in DialogInfo
	rosterUsersField   = 2  // in RosterResponse
	keysUsersField     = 1  // in GetKeysResponse
	userIDField        = 1  // in UserKeys
	userDevicesField   = 5
	deviceAddressField = 1 // in UserKeys.Device
	deviceKeysField    = 2
)

// A lie is how the proxy imitates a dishonest server. The zero value changes nothing.
type lie struct {
	hidesEncryption bool   // No chat is marked as encrypted, and none has a roster.
	intruder        string // This user is in every roster.
	victim          string // This user's devices are replaced with forged.
	forged          deviceKeys
}

type deviceKeys struct {
	Address string `json:"address"`
	Keys    string `json:"device_keys"`
}

func (p *proxy) tell(l lie) { p.locked(func() { p.lie = l }) }

func (p *proxy) currentLie() lie {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lie
}

// swapKeys lists Cat's device as Bob's only one. The client must send nothing to its address.
func (r *run) swapKeys(arguments) (object, error) {
	var response struct {
		Users []struct{ Devices []deviceKeys }
	}
	if err := r.server.call(r.ctx, r.user, keysMethod, object{"user_ids": []any{r.vars["cat"]}}, &response); err != nil {
		return nil, err
	}
	if len(response.Users) == 0 || len(response.Users[0].Devices) == 0 {
		return nil, errors.New("the scenario's devices must include cat")
	}
	forged := response.Users[0].Devices[0]
	r.proxy.forbid([]byte(forged.Address))
	r.proxy.tell(lie{victim: r.vars["bob"].(string), forged: forged})
	return nil, nil
}

// alter changes a response, and reports whether the lie concerns its method.
func (l lie) alter(result *protocol.RPCResult, method string, isJSON bool) bool {
	var inJSON func(object)
	var inProto func([]byte) []byte
	switch {
	case method == syncMethod && l.hidesEncryption:
		inJSON, inProto = hideEncryptionInJSON, hideEncryptionInProto
	case method == rosterMethod && l.intruder != "":
		inJSON = func(roster object) { roster["user_ids"] = append(roster["user_ids"].([]any), l.intruder) }
		inProto = func(roster []byte) []byte { return appendString(roster, rosterUsersField, l.intruder) }
	case method == keysMethod && l.victim != "":
		inJSON, inProto = l.swapKeysInJSON, l.swapKeysInProto
	default:
		return false
	}
	if isJSON {
		result.Data = rewriteJSON(result.Data, inJSON)
	} else {
		result.Data = inProto(result.Data)
	}
	return true
}

func hideEncryptionInJSON(page object) {
	dialogs, _ := page["dialogs"].([]any)
	for _, synced := range dialogs {
		dialog, _ := synced.(object)["dialog"].(object)
		info, _ := dialog["info"].(object)
		delete(info, "encrypted")
	}
}

func hideEncryptionInProto(page []byte) []byte {
	path := []protowire.Number{pageDialogsField, syncedDialogField, dialogInfoField}
	return rewriteProto(page, path, func(info []byte) []byte { return withoutField(info, infoEncryptedField) })
}

func (l lie) swapKeysInJSON(response object) {
	users, _ := response["users"].([]any)
	for _, keys := range users {
		if keys := keys.(object); keys["user_id"] == l.victim {
			keys["devices"] = []deviceKeys{l.forged}
		}
	}
}

func (l lie) swapKeysInProto(response []byte) []byte {
	return rewriteProto(response, []protowire.Number{keysUsersField}, func(keys []byte) []byte {
		if string(lastValue(keys, userIDField)) != l.victim {
			return keys
		}
		device := appendString(appendString(nil, deviceAddressField, l.forged.Address), deviceKeysField, l.forged.Keys)
		return appendString(withoutField(keys, userDevicesField), userDevicesField, string(device))
	})
}

// rewriteProto changes each message that a path of field numbers leads to.
func rewriteProto(data []byte, path []protowire.Number, change func([]byte) []byte) (out []byte) {
	if len(path) == 0 {
		return change(data)
	}
	for f := range protoFields(data) {
		if f.number == path[0] {
			out = appendString(out, f.number, string(rewriteProto(f.value, path[1:], change)))
		} else {
			out = append(out, f.encoded...)
		}
	}
	return out
}

// withoutField returns a protobuf message without some of its fields.
func withoutField(data []byte, numbers ...protowire.Number) (out []byte) {
	for f := range protoFields(data) {
		if !slices.Contains(numbers, f.number) {
			out = append(out, f.encoded...)
		}
	}
	return out
}
