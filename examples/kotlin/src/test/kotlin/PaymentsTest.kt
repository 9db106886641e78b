package com.example.payments

import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.runBlocking
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.outboxconnect.spring.Outbox
import org.springframework.beans.factory.annotation.Autowired
import org.springframework.boot.test.context.SpringBootTest
import org.springframework.jdbc.core.JdbcTemplate
import org.springframework.transaction.support.TransactionTemplate

@SpringBootTest(properties = ["outbox.kafka.enabled=false", "spring.kafka.bootstrap-servers="])
class PaymentsTest @Autowired constructor(
    val payments: Payments,
    val outbox: Outbox,
    val jdbc: JdbcTemplate,
    val transactions: TransactionTemplate,
) {
    private fun events(orderId: String) =
        jdbc.queryForList("SELECT payload FROM outbox WHERE aggregate_id = ?", String::class.java, orderId)

    @Test
    fun `should store the event when a coroutine calls the transactional method`() {
        runBlocking { checkOut(payments, "o-1") }

        assertThat(events("o-1")).containsExactly("""{"orderId":"o-1"}""")
    }

    @Test
    fun `should discard the event when the transaction rolls back`() {
        transactions.executeWithoutResult {
            payments.pay("o-2")
            it.setRollbackOnly()
        }

        assertThat(events("o-2")).isEmpty()
    }

    @Test
    fun `should store the event separately when a dispatcher has left the transaction`() {
        transactions.executeWithoutResult { runBlocking(Dispatchers.IO) { outbox.publish(OrderPaid("o-3")) } }

        assertThat(events("o-3")).hasSize(1)
    }
}
