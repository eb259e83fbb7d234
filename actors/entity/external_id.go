package entity

import (
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

const (
	// maxExternalIDBytes leaves room for a prefix and two UUIDs.
	maxExternalIDBytes = 128
	// externalIDsSince is the Contract that added external IDs.
	externalIDsSince = 2
)

// ValidLabel reports whether s is 1 to maxBytes bytes of printable UTF-8, without spaces.
func ValidLabel(s string, maxBytes int) bool { return len(s) <= maxBytes && printable(s) }

// Since returns the Contract that every node must support before the call can run. It is later than the method's if the
// call uses the method in a way that an older leader would misread.
func (c *Call) Since() uint32 {
	since := c.Method.Since
	if c.Caller.IsTenant() {
		since = max(since, c.Method.asTenantSince)
	}
	if _, ok := c.Method.externalID.in(c.Req); ok {
		since = max(since, externalIDsSince)
	}
	return since
}

// A fieldPath leads from a request to a string field.
type fieldPath []protoreflect.FieldDescriptor

// parseFieldPath resolves a path such as "details.external_id". It returns nil for an empty path.
func parseFieldPath(in protoreflect.MessageDescriptor, path string) (p fieldPath, err error) {
	if path == "" {
		return nil, nil
	}
	at := in
	for name := range strings.SplitSeq(path, ".") {
		var f protoreflect.FieldDescriptor
		if at != nil {
			f = at.Fields().ByName(protoreflect.Name(name))
		}
		if f == nil || f.IsList() {
			return nil, fmt.Errorf("%s has no field %q", in.Name(), path)
		}
		p = append(p, f)
		at = f.Message()
	}
	if p[len(p)-1].Kind() != protoreflect.StringKind {
		return nil, fmt.Errorf("%s must be a string", path)
	}
	return p, nil
}

// in returns the field's value in req, and whether it is set.
func (p fieldPath) in(req proto.Message) (string, bool) {
	if len(p) == 0 {
		return "", false
	}
	m := req.ProtoReflect()
	last := p[len(p)-1]
	for _, f := range p[:len(p)-1] {
		m = m.Get(f).Message()
	}
	return m.Get(last).String(), m.Has(last)
}

// externalTarget returns the entity of an external ID. Its number is a keyed hash of the ID, so all requests for one ID meet
// in one entity, whichever node or replica set receives them. Users are rejected before any row is read.
func (m *Method) externalTarget(c *Call, secret Secret, id string) (Ref, *Error) {
	switch {
	case c.Caller.Key() == "":
		return Ref{}, ErrFieldInvalid.With("external_id", "requires a server key")
	case !ValidLabel(id, maxExternalIDBytes):
		return Ref{}, ErrFieldInvalid.With("external_id", "must be 1 to "+strconv.Itoa(maxExternalIDBytes)+" bytes of printable UTF-8, without spaces")
	case m.to != nil && c.Req.ProtoReflect().Has(m.to):
		return Ref{}, ErrFieldInvalid.With("external_id", "cannot be used with "+string(m.to.Name()))
	}
	return Ref{c.Caller.Tenant, m.On, secret.number("external id", c.Caller.Tenant, id)}, nil
}
