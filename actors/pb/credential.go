package pb

// FindCredential returns the first credential with the given method and name, or nil. An empty name
// matches any name.
func FindCredential(all []*Credential, way Credential_Method, name string) *Credential {
	for _, c := range all {
		if c.Method == way && (name == "" || c.Name == name) {
			return c
		}
	}
	return nil
}

// Leads reports whether credentials of this method have a NAME entity that maps them to their user.
func (w Credential_Method) Leads() bool {
	return w == Credential_MAIL || w == Credential_PHONE || w == Credential_PROVIDER || w == Credential_OTHER_DEVICE
}
