//! The steps on a healthy cluster that need no watch, with etcd-client. story_test.go describes them.

use etcd_client::{
    AlarmAction, AlarmType, Client, Compare, CompareOp, GetOptions, KvClientPrefix, LeaseTimeToLiveOptions,
    LockOptions, ObserveStream, Permission, ProclaimOptions, PutOptions, ResignOptions, SortOrder, SortTarget,
    TlsOptions, Txn, TxnOp, TxnOpResponse,
};

use crate::support::*;

fn prefix() -> Option<GetOptions> {
    Some(GetOptions::new().with_prefix())
}

pub async fn unknown_ca() -> Outcome {
    let without_ca = options("app").with_tls(TlsOptions::new());
    Ok(refusal(Client::connect(endpoints(), Some(without_ca)).await))
}

pub async fn wrong_password() -> Outcome {
    let wrong = options("app").with_user("app", "wrong");
    Ok(refusal(Client::connect(endpoints(), Some(wrong)).await))
}

pub async fn forbidden_put(client: &mut Client) -> Outcome {
    Ok(refusal(put(client, "~secret", "").await))
}

pub async fn keys(client: &mut Client) -> Outcome {
    for (key, value) in [("keys/a", "1"), ("keys/b", "2"), ("keys/c", "3"), ("keys/a", "4")] {
        put(client, key, value).await?;
    }
    let a = client.get("keys/a", None).await?.take_kvs().remove(0);
    let descending = GetOptions::new().with_prefix().with_sort(SortTarget::Key, SortOrder::Descend);
    let listed = keys_of(&client.get("keys/", Some(descending)).await?);
    client.delete("keys/b", None).await?;
    let left = get(client, "keys/b").await?;
    Ok(format!("{} {} {listed} {left}", a.value_str()?, a.version()))
}

/// This step reads with RangeStream, which only this library has.
pub async fn large_value(client: &mut Client) -> Outcome {
    let mib = all_byte_values(1 << 20);
    client.put("large", mib.clone(), None).await?;
    let mut chunks = client.kv_client().get_stream("large", None).await?;
    let mut stored = Vec::new();
    while let Some(mut chunk) = chunks.message().await? {
        stored.append(&mut chunk.take_kvs());
    }
    let state = if stored[0].value() == mib { "intact" } else { "damaged" };
    let too_large = refusal(client.put("large", all_byte_values(7 << 18), None).await);
    Ok(format!("{state} {too_large}"))
}

pub async fn pages(client: &mut Client) -> Outcome {
    for key in ["pages/a", "pages/b", "pages/c"] {
        put(client, key, "").await?;
    }
    let page = GetOptions::new().with_range("pages0").with_limit(2);
    let first = client.get("pages/", Some(page.clone())).await?;
    put(client, "pages/d", "").await?;
    let revision = first.header().ok_or("no header")?.revision();
    let after = [first.kvs()[1].key(), b"\0"].concat();
    let second = client.get(after, Some(page.with_revision(revision))).await?;
    Ok(format!("{} {}", keys_of(&first), keys_of(&second)))
}

pub async fn transaction(client: &mut Client) -> Outcome {
    let swap = |value| {
        Txn::new()
            .when([Compare::value("txn", CompareOp::Equal, "first")])
            .and_then([TxnOp::put("txn", value, None)])
            .or_else([TxnOp::get("txn", None)])
    };
    put(client, "txn", "first").await?;
    let first = client.txn(swap("second")).await?;
    let second = client.txn(swap("third")).await?;
    let [TxnOpResponse::Get(read)] = &second.op_responses()[..] else {
        return Err(format!("{second:?}").into());
    };
    Ok(format!("{} {} {}", first.succeeded(), second.succeeded(), read.kvs()[0].value_str()?))
}

pub async fn lease(client: &mut Client) -> Outcome {
    let id = grant(client, 60).await?;
    let on_lease = Some(PutOptions::new().with_lease(id));
    client.put("lease/key", "", on_lease.clone()).await?;
    let state = client.lease_time_to_live(id, Some(LeaseTimeToLiveOptions::new().with_keys())).await?;
    let keys = text(&state.keys().join(&b','));
    let ttl = renew(client, id).await?;
    client.lease_revoke(id).await?;
    let left = get(client, "lease/key").await?;
    let reuse = refusal(client.put("lease/key", "", on_lease).await);
    Ok(format!("{keys} {ttl} {left} {reuse}"))
}

pub async fn lock(client: &mut Client) -> Outcome {
    let first_lease = LockOptions::new().with_lease(grant(client, 60).await?);
    let second_lease = LockOptions::new().with_lease(grant(client, 60).await?);
    let first = client.lock("lock", Some(first_lease)).await?;
    let mut waiter = client.clone();
    let second = tokio::spawn(async move { waiter.lock("lock", Some(second_lease)).await });
    while client.get("lock/", prefix()).await?.count() < 2 {
        pause().await;
    }
    let before = if second.is_finished() { "shared" } else { "excluded" };
    client.unlock(first.key()).await?;
    let key = text(second.await??.key());
    let left = keys_of(&client.get("lock/", prefix()).await?);
    Ok(format!("{before} {}", if left == key { "acquired" } else { "lost" }))
}

async fn next_leader(observer: &mut ObserveStream) -> Outcome {
    let change = observer.message().await?.ok_or("the stream has ended")?;
    Ok(text(change.kv().ok_or("no key")?.value()))
}

pub async fn election(client: &mut Client) -> Outcome {
    let before = refusal(client.leader("election").await).replace("refused", "none");
    let first_lease = grant(client, 60).await?;
    let second_lease = grant(client, 60).await?;

    let won = client.campaign("election", "one", first_lease).await?;
    let first = won.leader().ok_or("no leader")?;
    // This call waits for the headers of the response, which a member may send only once there is a leader.
    let mut observer = client.observe("election").await?;
    let mut seen = vec![next_leader(&mut observer).await?];
    let mut rival = client.clone();
    let second = tokio::spawn(async move { rival.campaign("election", "three", second_lease).await });
    client.proclaim("two", Some(ProclaimOptions::new().with_leader(first.clone()))).await?;
    seen.push(next_leader(&mut observer).await?);
    client.resign(Some(ResignOptions::new().with_leader(first.clone()))).await?;
    second.await??;
    seen.push(next_leader(&mut observer).await?);
    Ok(format!("{before} {}", seen.join(",")))
}

pub async fn namespace(client: &mut Client) -> Outcome {
    let mut tenant = KvClientPrefix::new(client.kv_client(), "tenant/".into());
    tenant.put("key", "", None).await?;
    let inside = tenant.get("k", prefix()).await?;
    let outside = client.get("tenant/", prefix()).await?;
    Ok(format!("{} {}", keys_of(&inside), keys_of(&outside)))
}

pub async fn members(client: &mut Client) -> Outcome {
    let list = client.member_list().await?;
    let leader = client.status().await?.leader();
    let mut names: Vec<_> = list.members().iter().map(|member| member.name()).collect();
    names.sort();
    let has_leader = list.members().iter().any(|member| member.id() == leader);
    Ok(format!("{} {has_leader}", names.join(",")))
}

pub async fn maintenance() -> Outcome {
    let mut root = connect("root").await?;
    root.defragment().await?;
    let alarms = root.alarm(AlarmAction::Get, AlarmType::None, None).await?;
    Ok(alarms.alarms().len().to_string())
}

pub async fn hash() -> Outcome {
    let mut root = connect("root").await?;
    let hashes = [root.hash().await?.hash(), root.hash_kv(0).await?.hash()];
    Ok(if hashes.contains(&0) { "0" } else { "hashed" }.into())
}

pub async fn snapshot() -> Outcome {
    let mut root = connect("root").await?;
    let mut snapshot = root.snapshot().await?;
    let mut size = 0;
    while let Some(chunk) = snapshot.message().await? {
        size += chunk.blob().len();
    }
    Ok(if size > 0 { "saved" } else { "empty" }.into())
}

pub async fn users() -> Outcome {
    let mut root = connect("root").await?;
    root.role_add("readers").await?;
    root.role_grant_permission("readers", Permission::read("keys/").with_prefix()).await?;
    root.user_add("reader", password(), None).await?;
    root.user_grant_role("reader", "readers").await?;
    let duplicate = refusal(root.user_add("reader", password(), None).await);

    let mut reader = connect("reader").await?;
    let read = get(&mut reader, "keys/a").await?;
    let write = refusal(put(&mut reader, "keys/a", "5").await);
    root.user_delete("reader").await?;
    Ok(format!("{duplicate} {read} {write} {}", refusal(connect("reader").await)))
}
