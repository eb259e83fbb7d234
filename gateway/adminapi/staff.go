package adminapi

import "time"

// An OperatorAction is the argument of Admin.Record.
type OperatorAction struct {
	Operator     string // the OS account
	Tenant       string // optional if the server has only one tenant
	Action       string // such as "user.export"
	User         string // the ID of the user that the action concerns, if any
	Detail       string
	Confidential bool // hides the entry from that user
}

// An AuditLog selects a log. It is the body of POST /admin/audit/checkpoint.
type AuditLog struct {
	Tenant string `json:"tenant"` // optional if the server has only one tenant
	Server bool   `json:"server"` // selects the server's own log instead
}

// An AuditRequest is the body of POST /admin/audit.
type AuditRequest struct {
	AuditLog
	User   string `json:"user"` // only entries by or about this user
	Case   uint64 `json:"case"` // only the entries of this case
	Cursor string `json:"cursor"`
}

// An AuditPage is the response of POST /admin/audit, sorted newest first.
type AuditPage struct {
	Entries []AuditEntry `json:"entries"`
	Cursor  string       `json:"cursor,omitempty"` // omitted on the last page
}

// An AuditEntry is a pb.AuditEntry with names instead of numbers.
type AuditEntry struct {
	Index        uint64    `json:"index"`
	At           time.Time `json:"at"`
	Actor        string    `json:"actor"` // such as "moderator ann", "key shop", "operator root" or "system"
	Action       string    `json:"action"`
	Subject      string    `json:"subject,omitempty"` // a user ID, or "(user NUMBER)" for a user without an account
	Case         uint64    `json:"case,omitempty"`
	Detail       string    `json:"detail,omitempty"`
	Confidential bool      `json:"confidential,omitempty"`
	SingleStaff  bool      `json:"single_staff,omitempty"`
}

// An AuditCheckpoint is the response of POST /admin/audit/checkpoint.
type AuditCheckpoint struct {
	Checkpoint  string `json:"checkpoint"`
	Size        uint64 `json:"size"`
	VerifierKey string `json:"verifier_key"`
}

// A VerifyAuditRequest is the body of POST /admin/audit/verify. The response is an audit.Report.
type VerifyAuditRequest struct {
	AuditLog
	Checkpoint string `json:"checkpoint"`
}

// A ChangeStaffRequest is the body of POST /admin/staff/change.
type ChangeStaffRequest struct {
	Tenant string   `json:"tenant"` // optional if the server has only one tenant
	User   string   `json:"user"`
	Add    []string `json:"add"`
	Remove []string `json:"remove"`
}

// A StaffMember is the response of POST /admin/staff/change.
type StaffMember struct {
	User                 string   `json:"user"`
	Roles                []string `json:"roles"`
	SecondFactorRequired bool     `json:"second_factor_required,omitempty"` // not set in lists
}

// Staff is the response of POST /admin/staff.
type Staff struct {
	Members []StaffMember `json:"members"`
}
