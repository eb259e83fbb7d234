package adminapi

import "time"

// A CreateInvitationRequest is the body of POST /admin/invitations/create. The response is a OneTimeInvitation.
type CreateInvitationRequest struct {
	Tenant string   `json:"tenant"` // optional if the server has only one tenant
	Roles  []string `json:"roles"`  // the new user's staff roles
	Days   uint32   `json:"days"`   // how long the link works; 0 means 7
}

// A OneTimeInvitation is a one-time link that creates an account.
type OneTimeInvitation struct {
	ID        string    `json:"id"`
	URL       string    `json:"url,omitempty"` // not set in lists
	Roles     []string  `json:"roles"`
	CreatedAt time.Time `json:"created_at"`
	ExpiresAt time.Time `json:"expires_at"`
}

// Invitations is the response of POST /admin/invitations. It lists the unused ones, oldest first.
type Invitations struct {
	Invitations []OneTimeInvitation `json:"invitations"`
}

// A RevokeInvitationRequest is the body of POST /admin/invitations/revoke.
type RevokeInvitationRequest struct {
	Tenant string `json:"tenant"`
	ID     string `json:"id"`
}
