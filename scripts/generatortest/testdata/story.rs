//! The story of story_test.go, with the client of openapi-generator's target rust, and connect.rs from docs/generators.md.
#![deny(warnings)]

#[path = "../connect.rs"]
mod connect;

use serde_json::{from_str, from_value, json};
use witan::apis::{flat_keys_api::*, keys_api::*, locks_api::*, members_api::*, queues_api::*, services_api::*};
use witan::apis::{Error, ResponseContent};
use witan::models::{self, batch_op::Op, GetService200Response};

type Outcome<T = ()> = Result<T, Box<dyn std::error::Error>>;

const VALUE: &str = "a&b=c+d 100%\n第二行";

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    let configuration = connect::connect()?;
    let keys = KeysApiClient::new(configuration.clone());
    names(&keys).await?;
    conditions(&keys).await?;
    follow(&keys).await?;
    members(&MembersApiClient::new(configuration.clone())).await?;
    settings(&keys).await?;
    services(&ServicesApiClient::new(configuration.clone())).await?;
    locks(&LocksApiClient::new(configuration.clone())).await?;
    queues(&QueuesApiClient::new(configuration.clone())).await?;
    flat_keys(&FlatKeysApiClient::new(configuration)).await
}

fn failure<T, E>(result: Result<T, Error<E>>) -> Outcome<ResponseContent<E>> {
    match result {
        Err(Error::ResponseError(response)) => Ok(response),
        Err(error) => Err(error.to_string().into()),
        Ok(_) => Err("the call succeeded".into()),
    }
}

fn print_error<T, E>(label: &str, result: Result<T, Error<E>>) -> Outcome {
    let response = failure(result)?;
    let error: models::Error = from_str(&response.content)?;
    println!("{label} {} {}", response.status.as_u16(), error.error_code);
    Ok(())
}

fn node_of<T>(response: ResponseContent<T>) -> Outcome<models::Node> {
    let event: models::Event = from_str(&response.content)?;
    Ok(*event.node.unwrap())
}

async fn write(keys: &KeysApiClient, key: &str, value: &str) -> Outcome<models::Node> {
    node_of(keys.set_key(SetKeyParams::builder().key(key.into()).value2(value.into()).build()).await?)
}

async fn names(keys: &KeysApiClient) -> Outcome {
    let read = |key: &str| keys.get_key(GetKeyParams::builder().key(key.into()).build());
    for name in ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"] {
        write(keys, name, VALUE).await?;
        let node = node_of(read(name).await?)?;
        println!("get: {} {}", node.key.unwrap(), node.value.unwrap());
    }
    let children = node_of(read("app").await?)?.nodes.unwrap();
    println!("list: {}", children.into_iter().map(|node| node.key.unwrap()).collect::<Vec<_>>().join(","));
    let old = "app/old +%颜色";
    write(keys, old, VALUE).await?;
    let deleted = node_of(keys.delete_key(DeleteKeyParams::builder().key(old.into()).build()).await?)?;
    println!("delete: {}", deleted.key.unwrap());
    print_error("missing:", read(old).await)
}

async fn conditions(keys: &KeysApiClient) -> Outcome {
    let guarded = |value: &str| SetKeyParams::builder().key("guarded".into()).value2(value.into());
    let node = node_of(keys.set_key(guarded("first").prev_exist2(false).ttl2(600).build()).await?)?;
    println!("ttl: {} {}", node.ttl.unwrap() > 0, node.expiration.unwrap().timestamp() > 0);
    print_error("exists:", keys.set_key(guarded("again").prev_exist2(false).build()).await)?;
    let swap: models::Event = from_str(&keys.set_key(guarded("second").maybe_prev_index(node.modified_index).build()).await?.content)?;
    println!("swap: {} {}", swap.prev_node.unwrap().value.unwrap(), swap.node.unwrap().value.unwrap());
    print_error("conflict:", keys.set_key(guarded("third").prev_value("first".into()).build()).await)?;

    let set = |key: &str, value: &str| models::BatchOp { value: Some(value.into()), ..models::BatchOp::new(Op::Set, key.into()) };
    let request = models::BatchRequest::new(vec![set("/batch/a b", "space"), set("/batch/a+b", "plus")]);
    let result: models::BatchResult = from_str(&keys.batch(BatchParams::builder().batch_request(request).build()).await?.content)?;
    println!("batch: {}", result.events.into_iter().map(|event| event.node.unwrap().key.unwrap()).collect::<Vec<_>>().join(","));
    Ok(())
}

async fn follow(keys: &KeysApiClient) -> Outcome {
    let mut index = write(keys, "followed", "zero").await?.modified_index.unwrap();
    let mut seen: Vec<String> = vec![];
    while seen.len() < 3 {
        let poll = GetKeyParams::builder().key("followed".into()).wait(true).wait_index(index + 1).timeout("100ms".into());
        let response = keys.get_key(poll.build()).await?;
        if response.status != 204 {
            let node = node_of(response)?;
            seen.push(node.value.unwrap());
            index = node.modified_index.unwrap();
        } else if seen.is_empty() {
            // Both changes happen while no poll is waiting.
            seen.push("empty".into());
            write(keys, "followed", "one").await?;
            write(keys, "followed", "two").await?;
        }
    }
    println!("follow: {}", seen.join(","));
    Ok(())
}

async fn count_members(api: &MembersApiClient) -> Outcome<usize> {
    let list: models::ListMembers200Response = from_str(&api.list_members().await?.content)?;
    Ok(list.members.len())
}

async fn members(api: &MembersApiClient) -> Outcome {
    let before = count_members(api).await?;
    let request = models::AddMemberRequest::new(vec![std::env::var("PEER_URL")?]);
    let added: models::Member = from_str(&api.add_member(AddMemberParams::builder().add_member_request(request).build()).await?.content)?;
    let during = count_members(api).await?;
    api.remove_member(RemoveMemberParams::builder().id(added.id).build()).await?;
    println!("members: {before} {during} {}", count_members(api).await?);
    Ok(())
}

async fn settings(keys: &KeysApiClient) -> Outcome {
    let deploy = |values| keys.put_settings(PutSettingsParams::builder().key("config/web".into()).request_body(values).build());
    let read = || GetSettingsParams::builder().key("config/web".into());
    let poll = |view: &str, timeout: &str| keys.get_settings(read().wait(true).view(view.into()).timeout(timeout.into()).build());
    deploy(from_value(json!({"color": "blue", "db": {"port": 5432}}))?).await?;
    let first: models::Settings = from_str(&keys.get_settings(read().build()).await?.content)?;
    let same: models::Settings = from_str(&poll(&first.view, "100ms").await?.content)?;
    deploy(from_value(json!({"color": "green"}))?).await?;
    let changed: models::Settings = from_str(&poll(&same.view, "5s").await?.content)?;
    println!("settings: {} {} {} {}", first.values["db/port"], first.values["color"], same.values["color"], changed.values["color"]);
    Ok(())
}

async fn services(api: &ServicesApiClient) -> Outcome {
    let fields = models::InstanceFields { address: Some(Some("10.0.0.5:8080".into())), ..Default::default() };
    let registration = RegisterInstanceParams::builder().name("web".into()).id("a".into()).ttl("10m".into()).instance_fields(fields);
    api.register_instance(registration.build()).await?;
    let web = || GetServiceParams::builder().name("web".into());
    let GetService200Response::ServiceInstances(service) = from_str(&api.get_service(web().build()).await?.content)? else {
        return Err("the service is not an object".into());
    };
    let GetService200Response::TargetGroups(groups) = from_str(&api.get_service(web().format("prometheus".into()).build()).await?.content)? else {
        return Err("the target groups are not an array".into());
    };
    println!("service: {} {} {}", service.instances[0].host, service.instances[0].port, groups[0].targets[0]);
    Ok(())
}

async fn locks(api: &LocksApiClient) -> Outcome {
    let acquire = |host: &str| api.acquire_lock(AcquireLockParams::builder().name("nightly".into()).ttl("10m".into()).body(host.into()).build());
    let holder: models::Contender = from_str(&acquire("host-a").await?.content)?;
    let refused = failure(acquire("host-b").await)?;
    api.release_lock(ReleaseLockParams::builder().name("nightly".into()).id(holder.id).build()).await?;
    let lock: models::Lock = from_str(&api.get_lock(GetLockParams::builder().name("nightly".into()).build()).await?.content)?;
    println!("lock: {} {} {}", holder.value.unwrap(), refused.status.as_u16(), lock.holder_count);

    // Without connect.rs, the value would be "null".
    let bare: models::Contender = from_str(&api.acquire_lock(AcquireLockParams::builder().name("bare".into()).build()).await?.content)?;
    assert_eq!(bare.value.unwrap_or_default(), "");
    Ok(())
}

async fn queues(api: &QueuesApiClient) -> Outcome {
    let claim_next = || api.claim_job(ClaimJobParams::builder().name("mail".into()).ttl("10m".into()).build());
    api.add_job(AddJobParams::builder().name("mail".into()).body(VALUE.into()).build()).await?;
    let claim: models::Claim = from_str(&claim_next().await?.content)?;
    let finished: models::JobState = from_str(&api.finish_job(FinishJobParams::builder().name("mail".into()).id(claim.id).build()).await?.content)?;
    let next = if claim_next().await?.status == 204 { "empty" } else { "claimed" };
    println!("job: {} {} {next}", claim.value.unwrap(), json!(finished.state).as_str().unwrap());
    Ok(())
}

async fn flat_keys(api: &FlatKeysApiClient) -> Outcome {
    let key = "app/a b+%颜色";
    api.put_flat_key(PutFlatKeyParams::builder().key(key.into()).body(VALUE.into()).build()).await?;
    let page: models::FlatResult = from_str(&api.get_flat_keys(GetFlatKeysParams::builder().key("app/a b".into()).prefix(true).build()).await?.content)?;
    let listed = page.kvs.unwrap().remove(0);
    let value = api.get_flat_key(GetFlatKeyParams::builder().key(key.into()).build()).await?.content;
    println!("v3: {} {} {value}", listed.key.unwrap(), listed.value.unwrap());
    Ok(())
}
