package s3

import (
	"net/http"
	"testing"
)

func TestRemoveAcceptsOtherConfirmations(t *testing.T) {
	for status, deleted := range map[int]bool{
		http.StatusNoContent: true, http.StatusOK: true, http.StatusNotFound: true,
		http.StatusForbidden: false, http.StatusConflict: false,
	} {
		s := newStore(t)
		s.setIntercept(func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(status)
			return true
		})
		if err := s.location(t, "s3://bucket?endpoint=store.test&region=r").Remove(t.Context(), "a"); (err == nil) != deleted {
			t.Errorf("status %d: %v", status, err)
		}
	}
}
