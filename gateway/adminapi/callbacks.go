package adminapi

import "time"

// An AddCallbackRequest is the body of POST /admin/tenants/callbacks/add. The response is
// CallbackCredentials. See docs/easemob.md#add-a-callback for the fields.
type AddCallbackRequest struct {
	Tenant       string `json:"tenant"`
	Kind         string `json:"kind"`
	URL          string `json:"url"`
	TimeoutMs    int64  `json:"timeout_ms,omitempty"`
	OnFailure    string `json:"on_failure,omitempty"`
	Offline      bool   `json:"offline,omitempty"`
	InsecureURLs bool   `json:"insecure_urls,omitempty"`
}

// CallbackCredentials identifies a new callback. The secret cannot be retrieved later.
type CallbackCredentials struct {
	ID     string `json:"id"`
	Secret string `json:"secret"`
}

// A CallbackRequest is the body of POST /admin/tenants/callbacks/remove.
type CallbackRequest struct {
	Tenant string `json:"tenant"`
	ID     string `json:"id"`
}

// Callbacks is the response to POST /admin/tenants/callbacks.
type Callbacks struct {
	Callbacks []Callback `json:"callbacks"`
}

// A Callback describes a callback's settings and health.
type Callback struct {
	ID           string             `json:"id"`
	Kind         string             `json:"kind"`
	URL          string             `json:"url"` // without the query, which may contain a secret
	TimeoutMs    int64              `json:"timeout_ms"`
	OnFailure    string             `json:"on_failure,omitempty"`
	Offline      bool               `json:"offline,omitempty"`
	InsecureURLs bool               `json:"insecure_urls,omitempty"`
	Pending      int                `json:"pending"`    // events that wait for a retry
	Deliveries   []CallbackDelivery `json:"deliveries"` // newest first
}

// A CallbackDelivery is the result of one request to a callback. It has no message content.
type CallbackDelivery struct {
	At        time.Time `json:"at"`
	Type      string    `json:"type"` // pre_send, chat, chat_offline or recall
	MessageID string    `json:"msg_id"`
	Status    int       `json:"status,omitempty"` // the HTTP status, or zero if there was no response
	Result    string    `json:"result"`           // delivered, accepted, refused, rewritten or failed
	Error     string    `json:"error,omitempty"`
	TookMs    float64   `json:"took_ms"`
}
