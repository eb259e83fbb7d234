package console

import (
	"cmp"
	"encoding/json"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// DiagnosticTotals returns a tenant's crash and usage counts for the last days.
type DiagnosticTotals func(tenant entity.Tenant, days uint32) (*pb.DiagnosticTotalsResponse, error)

// diagnosticsRequest is the body of POST /admin/diagnostics.
type diagnosticsRequest struct {
	tenantRequest
	Days uint32 `json:"days"` // defaults to 1, which is today
}

// diagnostics returns the crash and usage counts. They are not personal data, so access is not audited.
func (c *Console) diagnostics(operator string, req diagnosticsRequest) (json.RawMessage, error) {
	t, err := c.tenant(operator, req.tenantRequest)
	if err != nil {
		return nil, err
	}
	totals, err := c.Diagnostics(t.number, cmp.Or(req.Days, 1))
	if err != nil {
		return nil, err
	}
	return wire.AppendJSON(nil, totals)
}
