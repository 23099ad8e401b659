package gateway;

import java.time.Duration;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.context.ApplicationContext;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@SpringBootApplication
@RestController
public class Gateway {
    /** Another registry, which answers later than witan fails. */
    @Component
    static class SlowRegistry implements ReactiveDiscoveryClient {
        @Override
        public String description() {
            return "slow";
        }

        @Override
        public Flux<ServiceInstance> getInstances(String service) {
            if (!service.equals("slow")) {
                return Flux.empty();
            }
            ServiceInstance instance = new DefaultServiceInstance("1", service, "slow", 80, false, Map.of());
            return Flux.just(instance).delayElements(Duration.ofSeconds(1));
        }

        @Override
        public Flux<String> getServices() {
            return Flux.empty();
        }
    }

    private final ApplicationContext context;

    Gateway(ApplicationContext context) {
        this.context = context;
    }

    public static void main(String[] args) {
        SpringApplication.run(Gateway.class, args);
    }

    @GetMapping("/hosts")
    Mono<String> hosts(@RequestParam String name) {
        return context.getBean(ReactiveDiscoveryClient.class).getInstances(name)
                .map(ServiceInstance::getHost)
                .collectList()
                .map(Object::toString)
                .onErrorResume(error -> Mono.just(error.getClass().getSimpleName()));
    }
}
