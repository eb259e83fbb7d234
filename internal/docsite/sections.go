package docsite

import (
	"slices"
	"strings"
)

// A section is the part of the API reference for one audience. Apps have one for each area of actors/feature.
type section struct {
	key, Title, about string
	Services          []*service
}

// The keys of the sections that are not areas.
const (
	customSection  = "custom"
	backendSection = "backend"
	staffSection   = "staff"
)

// sectionOrder lists the sections in the order of the guides.
var sectionOrder = []section{
	{key: "chats", Title: "App API: chats"},
	{key: "messaging", Title: "App API: messaging"},
	{key: "users", Title: "App API: users"},
	{key: "identity", Title: "App API: identity"},
	{key: "community", Title: "App API: community"},
	{key: "location", Title: "App API: location"},
	{key: "e2ee", Title: "App API: end-to-end encryption"},
	{key: "moderation", Title: "App API: moderation"},
	{key: "automation", Title: "App API: automation"},
	{key: "billing", Title: "App API: billing"},
	{key: "platform", Title: "App API: platform"},
	{key: customSection, Title: "App API: custom features"},
	{key: backendSection, Title: "Backend API", about: "These methods take a [server key](backend.md#server-keys). " +
		"With the `Kith-User` header, a key can also call the app API as a user."},
	{key: staffSection, Title: "Staff API", about: "These services are for users with a [staff role](moderate.md#add-staff). " +
		"Some of their methods, such as `Cases.Open`, are for all users. " +
		"Staff also call `Sanctions.History`, `Sanctions.Lift`, `Ages.Review` and `Credentials.FindUser`."},
}

// sections returns the sections that have services on this server.
func (s *site) sections() (all []section) {
	byKey := map[string][]*service{}
	for _, service := range s.services() {
		key := service.sectionKey()
		byKey[key] = append(byKey[key], service)
	}
	for _, section := range sectionOrder {
		section.Services = byKey[section.key]
		if len(section.Services) > 0 {
			all = append(all, section)
		}
	}
	return all
}

// sectionKey assigns a service to backends if all of its methods require a server key, and to staff if any checks for a
// staff role. Any other service belongs to the area of its .proto file.
func (s *service) sectionKey() string {
	file := s.Methods[0].rpc.ParentFile()
	switch {
	case !slices.ContainsFunc(s.Methods, func(m *method) bool { return !m.Internal }):
		return backendSection
	case slices.ContainsFunc(s.Methods, (*method).checksStaffRole):
		return staffSection
	case file.Package() != kithPackage:
		return customSection
	}
	area, _, _ := strings.Cut(strings.TrimPrefix(file.Path(), "actors/feature/"), "/")
	return area
}

func (m *method) checksStaffRole() bool {
	return slices.ContainsFunc(m.Refusals, func(text string) bool {
		_, reason, _ := splitError(text)
		return reason == "staff_role_required"
	})
}

// indexLink returns a link to a heading of the index page.
func indexLink(heading string) string {
	anchor := strings.NewReplacer(":", "", " ", "-").Replace(strings.ToLower(heading))
	return "[" + heading + "](index.md#" + anchor + ")"
}

// methodIndex writes an overview of the sections, followed by their services and methods.
func (s *site) methodIndex(b *markdown) {
	sections := s.sections()
	b.line("\n## API reference\n")
	for _, section := range sections {
		var links []string
		for _, service := range section.Services {
			links = append(links, indexLink(service.Name))
		}
		b.line("- %s %s", indexLink(section.Title), strings.Join(links, ", "))
	}
	for _, section := range sections {
		b.line("\n## %s\n\n%s", section.Title, section.about)
		for _, service := range section.Services {
			b.line("\n### %s\n\n%s", service.Name, prose(service.About))
			s.methodTable(b, service.Methods)
		}
		if section.key == backendSection {
			b.line("\n### Other backend methods\n\nA server key can also call these methods as the tenant, without `Kith-User`.")
			s.methodTable(b, s.otherTenantMethods())
		}
	}
}

// otherTenantMethods returns the methods outside the backend section that a server key can call as the tenant.
func (s *site) otherTenantMethods() (all []*method) {
	for _, service := range s.services() {
		if service.sectionKey() != backendSection {
			all = append(all, service.Methods...)
		}
	}
	return slices.DeleteFunc(all, func(m *method) bool { return m.AsTenant == 0 })
}

func (s *site) methodTable(b *markdown, methods []*method) {
	b.line("\n| Method | Description |\n| --- | --- |")
	for _, m := range methods {
		about := cell(firstSentence(s.comment(m.rpc)))
		if m.Internal {
			about += " **Server key only.**"
		}
		b.line("| `%s` | %s |", m.Name, about)
	}
}
