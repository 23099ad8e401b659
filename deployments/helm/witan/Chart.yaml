apiVersion: v2
name: witan
description: A highly available key-value store with etcd's v2 and v3 APIs
type: application
version: 0.13.0
appVersion: 0.13.0
home: https://github.com/witan-kv/witan
keywords: [etcd, key-value, raft]
