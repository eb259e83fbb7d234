package adminapi

// A TenantUsageRequest is the body of POST /admin/tenants/usage.
type TenantUsageRequest struct {
	Tenant string `json:"tenant"`
	Days   uint32 `json:"days"` // including today; defaults to 30
}

// TenantUsage is the response of POST /admin/tenants/usage. It mirrors pb.TenantUsage, which documents the
// fields, but its JSON includes zeros.
type TenantUsage struct {
	Tenant    string     `json:"tenant"`
	Plan      string     `json:"plan"`
	Users     uint64     `json:"users"`
	Groups    uint64     `json:"groups"`
	FileBytes uint64     `json:"file_bytes"`
	Days      []UsageDay `json:"days"`
	Quotas    []Quota    `json:"quotas"`
}

// A UsageDay is a tenant's usage on one UTC day.
type UsageDay struct {
	Date            string `json:"date"`
	Messages        uint64 `json:"messages"`
	Requests        uint64 `json:"requests"`
	Bytes           uint64 `json:"bytes"`
	PeakConnections uint64 `json:"peak_connections"`
	ActiveUsers     uint64 `json:"active_users"`
	Rejected        uint64 `json:"rejected"`
}

// IsIdle reports whether the tenant used nothing on that day.
func (d UsageDay) IsIdle() bool { return d == UsageDay{Date: d.Date} }

// A Quota is a tenant's current use of one quota.
type Quota struct {
	Name    string `json:"name"`
	Used    uint64 `json:"used"`
	Limit   uint64 `json:"limit"`
	Warning bool   `json:"warning"`
}
