//go:build e2e

package console_test

import (
	"net/http"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EUndoAChange(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t).URL
	put := func(keyAndQuery string) { send(t, http.MethodPut, url+"/v2/keys/shop/"+keyAndQuery, "") }
	put("db/host?value=db1")
	put("db/password?value=hunter2")
	send(t, http.MethodPost, url+"/v2/batch", `{"ops":[{"op":"set","key":"/shop/db/host","value":"db2"},{"op":"delete","key":"/shop/db/password"}]}`)
	put("port?value=80")
	put("workers?value=8")
	p := openPage(t, url, "#/past?dir=/shop&at=6")
	p.see("inside the batch from 6 to 7")

	p.open("#/keys?api=v2&dir=/shop")
	p.within("#view").click("History")
	p.row("1 changed 1 deleted").click("db/password")
	p.see("db1", "db2", "complete since the cluster was created")
	p.gone("hunter2")
	p.shot("changes")
	p.click("Undo this change")
	dialog := p.within("dialog")
	dialog.see("1 key will be created, 1 overwritten and 0 deleted")
	put("db/host?value=db3")
	p.expectStatus(http.StatusConflict)
	dialog.click("Undo")
	dialog.see("Nothing was changed", "changed again later, so they cannot be reverted: /shop/db/host")
	put("db/host?value=db2")
	p.confirm("Undo")
	p.open("#/past?dir=/shop/db&at=now")
	p.see("db1", "password")

	put("db/password?value=new")
	send(t, http.MethodPost, url+"/v2/forget/shop/db/password", "")
	p.open("#/past?dir=/shop")
	p.see("Changed db/password")
	p.eval(`document.querySelector(".history tbody:nth-last-child(2) button").click()`, nil)
	p.click("Roll back to after this change")
	dialog.see("The history is incomplete", "2 deleted")
	dialog.click("Roll back")
	dialog.see("Made 2 changes, but some keys could not be restored", "archive")
	p.shot("changes-lost")
}

func TestE2EBringBackAfterForget(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t).URL
	for _, write := range []string{"host?value=db1", "motto?value=leaked", "host?value=db2", "motto?value=harmless"} {
		send(t, http.MethodPut, url+"/v2/keys/shop/"+write, "")
	}
	p := openPage(t, url, "#/past?dir=/shop&at=5")
	p.click("Roll back…")
	dialog := p.within("dialog")
	dialog.see("2 overwritten")
	send(t, http.MethodPost, url+"/v2/forget/shop/motto", "")
	dialog.click("Roll back")
	dialog.see("Nothing was changed", "The history is incomplete", "1 overwritten")
	dialog.click("Roll back")
	dialog.see("Made 1 change, but some keys could not be restored")
	p.press("Escape")
	p.open("#/past?dir=/shop&at=now")
	p.see("db1", "harmless")
}
