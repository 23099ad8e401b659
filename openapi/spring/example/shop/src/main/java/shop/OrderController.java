package shop;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

@RestController
class OrderController {
    private final RestClient rest;

    OrderController(RestClient.Builder builder) {
        rest = builder.build();
    }

    @GetMapping("/order")
    String order() {
        return rest.get().uri("http://orders/order").retrieve().body(String.class);
    }
}
