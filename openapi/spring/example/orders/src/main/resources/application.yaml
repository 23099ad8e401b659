spring:
  application.name: orders
witan:
  endpoints: 10.0.0.1:2379,10.0.0.2:2379
  discovery.register: true
