package cli

import (
	"testing"
	"time"

	"github.com/spf13/pflag"
)

func TestVariablesSavedOnWindows(t *testing.T) {
	t.Setenv("\ufeffWITANCTL_CA_FILE", "ca.crt\r")
	t.Setenv("WITANCTL_KEY_FILE", "\r")
	t.Setenv("ETCDCTL_TIMEOUT", "7s\r")
	var app App
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	app.BindFlags(flags)
	err := applyEnvironment(flags)
	if c := app.Connection; err != nil || c.CAFile != "ca.crt" || c.KeyFile != "" || c.Timeout != 7*time.Second {
		t.Errorf("%+v, %v", c, err)
	}
}
