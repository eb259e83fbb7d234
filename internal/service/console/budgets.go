package console

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// budgetList is the response of POST /admin/storage/budgets.
type budgetList struct {
	Budgets []budget `json:"budgets"`
}

// budget is a tenant's use of one daily budget since midnight UTC.
type budget struct {
	Resource     string      `json:"resource"` // "writes" or "uploads"
	Bytes        int64       `json:"bytes"`
	TenantLimit  int64       `json:"tenant_limit"`  // in bytes; zero means unlimited
	AccountLimit int64       `json:"account_limit"` // in bytes; zero means unlimited
	Top          []topWriter `json:"top"`           // highest usage first
}

type topWriter struct {
	ID    string `json:"id,omitempty"` // missing for an erased user, and for server keys that act as the tenant
	Bytes int64  `json:"bytes"`
}

func (c *Console) budgets(operator string, req tenantRequest) (all budgetList, err error) {
	t, err := c.tenant(operator, req)
	if err != nil {
		return all, err
	}
	if err := t.auditView("user.list", "", "by storage use"); err != nil {
		return all, err
	}
	usage, err := c.Host.BudgetUsage(t.number)
	if err != nil {
		return all, err
	}
	for _, u := range usage {
		b := budget{u.Resource, u.Bytes, u.TenantLimit, u.AccountLimit, make([]topWriter, len(u.Top))}
		for i, account := range u.Top {
			b.Top[i].Bytes = account.Bytes
			err := c.browse(entity.Ref{Tenant: t.number, Kind: pb.Kind_USER, ID: account.User}, func(v *entity.View) {
				if p := c.summary(v); p != nil {
					b.Top[i].ID = p.ID
				}
			})
			if err != nil {
				return all, err
			}
		}
		all.Budgets = append(all.Budgets, b)
	}
	return all, nil
}
