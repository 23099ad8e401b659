package mvcc

import (
	"testing"

	"github.com/witan-kv/witan/internal/testseam"
)

func TestMain(m *testing.M) {
	testseam.KeepArenas = true
	m.Run()
}
