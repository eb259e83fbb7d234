package objects_test

import (
	"errors"
	"slices"
	"testing"

	"kith.example/storage/objects"
	"kith.example/storage/objects/objectstest"
)

func TestBucket_DeletesAllVersions(t *testing.T) {
	t.Parallel()
	s := objectstest.NewServer(t)
	b, err := objects.OpenBucket(s.Config)
	must(t, err)
	must(t, b.Put(t.Context(), "dir/old", []byte("from before versioning")))
	s.EnableVersioning()
	for _, key := range []string{"dir/a", "dir/a", "dir/a2"} {
		must(t, b.Put(t.Context(), key, []byte("content")))
	}
	must(t, b.Delete(t.Context(), "dir/old"))
	must(t, b.Delete(t.Context(), "dir/a"))
	must(t, b.Delete(t.Context(), "dir/a"))
	if got, want := s.Versions(), []string{"dir/a2"}; !slices.Equal(got, want) {
		t.Errorf("versions = %q, want %q", got, want)
	}
	if keeps, err := objects.Probe(t.Context(), s.Config); keeps || err != nil {
		t.Errorf("Probe = %t, %v; want false", keeps, err)
	}
}

func TestBucket_HidesObjectIfVersionsAreDenied(t *testing.T) {
	t.Parallel()
	s := objectstest.NewServer(t)
	if keeps, err := objects.Probe(t.Context(), s.Denying("versions")); keeps || err != nil {
		t.Errorf("without versioning, Probe = %t, %v; want false", keeps, err)
	}
	s.EnableVersioning()
	for _, denied := range []string{"versions", "versionId"} {
		c := s.Denying(denied)
		b, err := objects.OpenBucket(c)
		must(t, err)
		must(t, b.Put(t.Context(), denied, []byte("content")))
		must(t, b.Delete(t.Context(), denied))
		if _, err := b.Get(t.Context(), denied); !errors.Is(err, objects.ErrNotFound) {
			t.Errorf("%s is denied: Get = %v, want ErrNotFound", denied, err)
		}
		if keeps, err := objects.Probe(t.Context(), c); !keeps || err != nil {
			t.Errorf("%s is denied: Probe = %t, %v; want true", denied, keeps, err)
		}
	}
}
