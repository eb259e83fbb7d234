package adminapi

import "time"

// An EncryptionRequest is the body of POST /admin/encryption.
type EncryptionRequest struct {
	Probe      bool `json:"probe"`       // check the key holders now, instead of reporting the last check
	CountFiles bool `json:"count_files"` // count unencrypted uploaded files, which scans the store
}

// An EncryptionStatus describes one node's encryption at rest. It contains no key material.
type EncryptionStatus struct {
	Protection string      `json:"protection"` // none, key_on_disk, key_elsewhere or key_split
	Summary    string      `json:"summary"`    // explains Protection
	Threshold  int         `json:"threshold"`  // the number of holders that unlock the keyring
	Available  int         `json:"available"`  // the number of holders that passed the last check
	Holders    []KeyHolder `json:"holders"`
	CheckedAt  time.Time   `json:"checked_at,omitzero"`
	Keys       []DataKey   `json:"keys"`

	// Uploaded files that are not encrypted. They are counted only on request.
	PlaintextFiles uint64 `json:"plaintext_files,omitempty"`
	PlaintextBytes uint64 `json:"plaintext_bytes,omitempty"`

	Rotating      bool   `json:"rotating"`
	RotationError string `json:"rotation_error,omitempty"` // why the last attempt failed; the server retries
	KeyReminder   string `json:"key_reminder,omitempty"`   // set until a backup is verified with a saved key
}

// A KeyHolder is the result of checking one key holder.
type KeyHolder struct {
	Name       string `json:"name"`
	Type       string `json:"type"`     // file, transit or command
	Location   string `json:"location"` // a path, URL or program name
	OnDataDisk bool   `json:"on_data_disk"`
	Offline    bool   `json:"offline"`         // the holder is expected to be absent
	Error      string `json:"error,omitempty"` // empty if the holder is available
}

// IsFailing reports whether the holder is unexpectedly unavailable.
func (h KeyHolder) IsFailing() bool { return h.Error != "" && !h.Offline }

// A DataKey lists the bytes that are encrypted with one data key.
type DataKey struct {
	ID      string `json:"id"`
	Active  bool   `json:"active"`
	Store   int64  `json:"store_bytes"`
	Index   int64  `json:"index_bytes"`
	RaftLog int64  `json:"raft_log_bytes"`
}
