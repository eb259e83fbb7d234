package datadir

import (
	"path/filepath"
	"slices"
	"strings"

	"kith.example/storage/keyfile"
)

// ReadTenants returns the tenant names that WriteTenants recorded in dir. The result is empty if the file
// is unreadable.
func ReadTenants(dir string) []string {
	text, _ := keyfile.Read(filepath.Join(dir, TenantsFile)) // The directory may be new or belong to another user.
	return strings.Fields(string(text))
}

// WriteTenants records a data directory's tenants for `kith config check`, which cannot open the store of
// a running server.
func WriteTenants(dir string, names []string) error {
	if slices.Equal(names, ReadTenants(dir)) {
		return nil
	}
	return keyfile.Replace(filepath.Join(dir, TenantsFile), []byte(strings.Join(names, "\n")+"\n"))
}
