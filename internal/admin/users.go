package admin

import (
	"io"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/hostcall"
)

// Person validates a tenant name and user ID, and returns the Caller for that user.
func (o *Operator) Person(tenant, user string) (who entity.Caller, err error) {
	number, ok := o.Host.Tenant(tenant)
	if !ok {
		return who, adminapi.ErrTenantNotConfigured.With(tenant)
	}
	if !entity.ValidUserID(user) {
		return who, entity.ErrInvalidUserID.With("user")
	}
	return entity.UserCaller(number, user, ""), nil
}

// noMark is the operator-facing name of MARK_UNSPECIFIED.
const noMark = "none"

// Mark implements adminapi.Admin.
func (o *Operator) Mark(req adminapi.MarkRequest) (before string, err error) {
	t, err := adminapi.FindTenant(o.Tenants, req.Tenant)
	if err != nil {
		return "", err
	}
	mark, ok := pb.Mark_value[strings.ToUpper(req.Mark)]
	if !ok && req.Mark != noMark {
		return "", errUnknownMark.With(req.Mark)
	}
	who := entity.UserCaller(t.Number, req.User, "")
	reply, err := hostcall.As(o.Host, who, "Marks.Set", &pb.SetMarkRequest{UserId: req.User, Mark: pb.Mark(mark), Reason: req.Reason})
	if err != nil {
		return "", err
	}
	if was := reply.(*pb.SetMarkResponse).Before; was != pb.Mark_MARK_UNSPECIFIED {
		return strings.ToLower(was.String()), nil
	}
	return noMark, nil
}

const (
	// Erase polls for completion every eraseEvery, for at most eraseFor.
	eraseEvery = 20 * time.Millisecond
	eraseFor   = time.Minute
)

// Erase implements adminapi.Admin.
func (o *Operator) Erase(tenant, user string) (adminapi.EraseResult, error) {
	who, err := o.Person(tenant, user)
	if err != nil {
		return adminapi.EraseResult{}, err
	}
	if _, err := hostcall.As(o.Host, who, "Accounts.Erase", &pb.EraseAccountRequest{}); err != nil {
		return adminapi.EraseResult{}, err
	}
	o.Log.Info("operator is erasing a user")
	for began := time.Now(); time.Since(began) < eraseFor; time.Sleep(eraseEvery) {
		reply, err := hostcall.As(o.Host, who, "Accounts.ErasureStatus", &pb.ErasureStatusRequest{})
		if err != nil {
			return adminapi.EraseResult{}, err
		}
		if far := reply.(*pb.ErasureStatusResponse); far.Done {
			return adminapi.EraseResult{User: user, At: time.UnixMilli(far.ErasedAt).UTC(), Places: int(far.Places)}, nil
		}
	}
	return adminapi.EraseResult{}, errErasureStillRunning
}

// Permit implements adminapi.Admin.
func (o *Operator) Permit(req adminapi.ExportRequest) (who entity.Caller, err error) {
	if who, err = o.Person(req.Tenant, req.User); err != nil {
		return who, err
	}
	if err := o.Archiver.Begin(who, &pb.DownloadExportRequest{Operator: true, Silent: req.Silent}); err != nil {
		return who, err
	}
	o.Log.Warn("operator is exporting a user's data", "user", who.Ref().String(), "silent", req.Silent)
	return who, nil
}

// Export implements adminapi.Admin.
func (o *Operator) Export(to io.Writer, who entity.Caller, language string) error {
	err := o.Archiver.Write(to, who, language, func(*entity.View) error { return nil })
	if err != nil {
		o.Log.Warn("operator export failed", "user", who.Ref().String(), "error", err)
	}
	return err
}
